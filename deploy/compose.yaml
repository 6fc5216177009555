# Three nodes on one machine, at 127.0.0.1:9101 to 9103. Build the image first: see Dockerfile.
# New nodes wait, and are not healthy, until you run `dynamo admin init`: see docs/operations.md.
name: dynamo

x-node: &node
  image: dynamo-simulator:0.8.0
  pull_policy: never
  environment:
    DYNAMO_PEERS: n1=http://n1:9101,n2=http://n2:9101,n3=http://n3:9101
    DYNAMO_SECRET: ${DYNAMO_SECRET:?set it to the secret of the cluster}
    DYNAMO_KV_TOKEN: ${DYNAMO_KV_TOKEN:?set it to the token of the clients}
  read_only: true
  cap_drop: [ALL]
  security_opt: ["no-new-privileges:true"]
  mem_limit: 1g
  restart: unless-stopped
  stop_grace_period: 30s
  healthcheck:
    test:
      - CMD
      - node
      - --eval
      - 'fetch("http://127.0.0.1:9101/ready?started").then(({ ok }) => process.exit(ok ? 0 : 1))'
    interval: 10s
    start_period: 5m

services:
  n1:
    <<: *node
    command: [node, --id, n1]
    ports: ["127.0.0.1:9101:9101"]
    volumes: ["n1:/data"]
  n2:
    <<: *node
    command: [node, --id, n2]
    ports: ["127.0.0.1:9102:9101"]
    volumes: ["n2:/data"]
  n3:
    <<: *node
    command: [node, --id, n3]
    ports: ["127.0.0.1:9103:9101"]
    volumes: ["n3:/data"]

volumes:
  n1:
  n2:
  n3:
