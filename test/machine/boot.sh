# Boots systemd on a machine that install.sh has installed. $1 is its name, and $2 the directory of its host. The machine
# has an uptime of its own.
set -e
cd "$2/root"
if [ -e /sys/fs/cgroup/cgroup.procs ]; then
	echo 0 >/sys/fs/cgroup/machine/cgroup.procs
else
	for processes in /sys/fs/cgroup/*/cgroup.procs; do echo 0 >"$processes"; done
fi
# A real machine loses its control groups when it is switched off. The kubelet would wait 3 s for each old container.
find sys/fs/cgroup -type d -path '*/kubepods*' -delete || true
read -r uptime rest </proc/uptime
exec unshare --time --boottime="-${uptime%.*}" --cgroup --uts --ipc --pid --fork --kill-child --mount --propagation=private /bin/sh -ec '
hostname "$1"
mount -t proc proc proc
# The kubelet sets these for the whole computer. Here it finds the values that it wants, in files of its own.
while read -r name value; do
	echo "$value" >"$2/sysctl/${name##*/}"
	mount --bind "$2/sysctl/${name##*/}" "proc/sys/$name"
done <<END
vm/overcommit_memory 1
vm/panic_on_oom 0
kernel/panic 10
kernel/panic_on_oops 1
kernel/keys/root_maxkeys 1000000
kernel/keys/root_maxbytes 25000000
END
# Each boot has its own ID, by which journalctl finds its entries.
cat /proc/sys/kernel/random/uuid >"$2/sysctl/boot_id"
mount --bind "$2/sysctl/boot_id" proc/sys/kernel/random/boot_id
pivot_root . old
umount -l /old
mount --make-rshared / # kubelets need it for volumes that containers mount
container=grapevine exec /lib/systemd/systemd --unit=multi-user.target --log-target=journal --show-status=no </dev/null' boot "$1" "$2"
