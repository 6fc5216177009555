# In a clone: docker build --file deploy/Dockerfile --tag dynamo-simulator:0.8.0 .
# Deno needs glibc, so Alpine does not work.
FROM node:26-bookworm-slim AS build
WORKDIR /src
COPY . .
RUN npm pack && npm install --global --prefix /opt/dynamo --no-audit ./dynamo-simulator-0.8.0.tgz

FROM node:26-bookworm-slim
COPY --from=build /opt/dynamo /opt/dynamo
RUN install -d -o 1000 -g 1000 -m 700 /data
# The root file system can be read-only: a node writes only beside its store, and Deno works without
# its cache.
ENV PATH=/opt/dynamo/bin:$PATH
ENV DYNAMO_HOST=0.0.0.0
ENV DYNAMO_KV=/data/node.sqlite3
USER 1000:1000
WORKDIR /data
VOLUME /data
EXPOSE 9101
# `dynamo` passes SIGTERM and SIGHUP on to the node. A shell or npx in front of it would not.
ENTRYPOINT ["dynamo"]
CMD ["node"]
