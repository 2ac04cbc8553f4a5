#!/bin/bash
# Stands in for the launcher of a released k3s, which has the other programs packed into it.
data=/var/lib/rancher/k3s
bin=$data/data/current/bin
export PATH=$data/data/cni:$bin:$PATH CRI_CONFIG_FILE=$data/agent/etc/crictl.yaml

case ${0##*/}:$1 in
k3s:server | k3s:agent) exec -a "$0" "$bin/k3s-$1" "$@" ;;
k3s:kubectl | k3s:crictl | k3s:ctr) exec "$bin/$1" "${@:2}" ;;
esac
exec "$bin/${0##*/}" "$@"
