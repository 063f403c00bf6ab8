#!/bin/sh
# Sets up a single-node Slurm cluster from Debian packages for testing job arrays. Run as root on a
# machine without Slurm. Prints the PID of each daemon it starts; `kill` them to stop the cluster.
set -eu
conf=/etc/slurm/slurm.conf cluster=edgelag-one-machine
if [ -e "$conf" ] && ! grep -q "^ClusterName=$cluster\$" "$conf"; then
    echo "$0: $conf of another cluster is there" >&2
    exit 2
fi
apt-get update -qq
apt-get install -y -qq --no-install-recommends munge slurmctld slurmd slurm-client >/dev/null
state=/var/lib/slurm/$cluster
mkdir -p "$state/ctld" "$state/d" /etc/slurm /run/munge
chown munge: /run/munge
host=$(hostname -s)
cat >"$conf" <<CONF
ClusterName=$cluster
SlurmctldHost=$host(127.0.0.1)
SlurmUser=root
StateSaveLocation=$state/ctld
SlurmdSpoolDir=$state/d
SlurmctldPidFile=$state/ctld.pid
SlurmdPidFile=$state/d.pid
SlurmctldLogFile=$state/ctld.log
SlurmdLogFile=$state/d.log
ProctrackType=proctrack/linuxproc
TaskPlugin=task/none
SelectType=select/cons_tres
SelectTypeParameters=CR_Core
ReturnToService=2
MpiDefault=none
NodeName=$host NodeAddr=127.0.0.1 CPUs=$(nproc) State=UNKNOWN
PartitionName=all Nodes=ALL Default=YES MaxTime=INFINITE State=UP
CONF
printf 'CgroupAutomount=no\nConstrainCores=no\n' >/etc/slurm/cgroup.conf

# Starts a daemon and prints its PID, unless a process named $1 is already running. The command must
# stay in the foreground so that $! is the daemon's PID.
start() {
    pgrep -x "$1" >/dev/null && return
    shift
    setsid "$@" </dev/null >/dev/null 2>&1 &
    echo $!
}
start munged setpriv --reuid=munge --regid=munge --clear-groups munged --foreground
start slurmctld slurmctld -D
start slurmd slurmd -D -N "$host"
