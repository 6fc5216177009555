#!/bin/sh
# Starts a single-machine Slurm cluster in the current directory, and runs the arguments as a
# command against it. This script must be the first process of new network, mount, UTS and PID
# namespaces, so that the kernel kills everything it started when it exits.
set -eu
[ $$ = 1 ] || { echo "run this script in namespaces of its own" >&2; exit 2; }

hostname batch
ip link set lo up
# Add a second address, because Slurm resolves no name on a machine that has only 127.0.0.1.
ip address add 127.0.0.2/8 dev lo
# An empty /run hides the sockets of the machine's own services.
mount -t tmpfs tmpfs /run

export SLURM_CONF="$PWD/slurm.conf"
mkdir state spool
cat >slurm.conf <<END
ClusterName=test
SlurmctldHost=batch(127.0.0.1)
SlurmUser=root
AuthInfo=socket=/run/munge.socket
StateSaveLocation=$PWD/state
SlurmdSpoolDir=$PWD/spool
MailProg=/bin/true
ProctrackType=proctrack/linuxproc
SelectType=select/cons_tres
SchedulerParameters=batch_sched_delay=0,sched_interval=1
SlurmdParameters=config_overrides
NodeName=batch NodeAddr=127.0.0.1 CPUs=4
PartitionName=all Nodes=batch Default=YES
END
# Use the cgroup v1 plugin, because the v2 plugin would ask systemd for a control group.
echo CgroupPlugin=cgroup/v1 >cgroup.conf

mungekey --create --keyfile munge.key
munged --force --key-file "$PWD/munge.key" --socket /run/munge.socket --pid-file /run/munge.pid \
  --seed-file "$PWD/munge.seed" --log-file "$PWD/munge.log"
slurmctld -D >&2 &
controller=$!
slurmd -D >&2 &
until [ "$(sinfo --noheader --format %T)" = idle ]; do
  kill -0 $controller
  kill -0 $!
  sleep 0.1
done
"$@"
