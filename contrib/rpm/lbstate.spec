# contrib/rpm/make defines the macros that aren't defined here. The scriptlets do what those of the
# Debian packages do. They use no macros of systemd, because those start no service.

# The files stay as they are in the tarball.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w2.xzdio
%global _binary_filedigest_algorithm 8
%global _buildhost localhost
# Our copy of wslay is private.
%global __provides_exclude ^libwslay
%global __requires_exclude ^libwslay

# Enables a service at the first installation. Starts the new program unless the service is off.
%define start_service() \
if [ "$1" -eq 1 ]; then \
    systemctl --quiet --no-reload enable %1 || : \
fi \
if [ -d /run/systemd/system ]; then \
    systemctl daemon-reload || : \
    if systemctl --quiet is-enabled %1 || systemctl --quiet is-active %1; then \
        systemctl restart %1 || : \
    fi \
fi

# rpm 4.20 can give scriptlets a network namespace of their own. So systemd runs what concerns the
# machine's network, as it runs the daemons.
%define run_as_service systemd-run --quiet --collect --service-type=oneshot

%global namespace /usr/share/ansible/collections/ansible_collections/lbstate

%define reload_units [ ! -d /run/systemd/system ] || systemctl daemon-reload || :

Name: lbstate
Version: %{lbstate_version}
Release: %{lbstate_release}
Summary: State of network load balancers that survives crashes
Group: System Environment/Daemons
License: Apache-2.0 AND LGPL-3.0-only WITH LGPL-3.0-linking-exception AND MIT AND BSD-2-Clause AND ISC AND blessing
Source0: %{tarball}
Requires: lbctl >= %{version}-%{release}
Requires(post): systemd
Requires(preun): systemd
Suggests: lbstate-traffic

%description
lbstated keeps the records of network load balancers: it stores every record
through Raft in a replicated SQLite database, and serves them over a Unix
socket with the REST API of Incus. This package also has the manual.

%package -n lbctl
Summary: Command line of the load balancer lbstate
Group: Applications/System
License: Apache-2.0 AND MIT AND blessing

%description -n lbctl
lbctl manages the load balancers of an lbstate cluster, on one of its nodes or
over HTTPS from a workstation or a CI job. It needs no daemon on this machine.

%package traffic
Summary: Highly available layer-4 load balancer
Group: System Environment/Daemons
License: Apache-2.0 AND MIT AND BSD-2-Clause AND ISC AND blessing
Requires: lbstate >= %{version}-%{release}
# That package has libnftables, whose symbols don't show its version.
Requires: nftables >= 1:1.0.6
Requires: /etc/protocols
Requires(post): findutils lbstate sed systemd
Requires(preun): lbstate systemd

%description traffic
lbtrafficd makes the records of lbstated balance TCP and UDP connections. It
writes nftables rules, checks the health of backends, and holds addresses that
move to another machine when this one dies.

%package ansible
Summary: Ansible collection for the load balancer lbstate
Group: Applications/System
License: Apache-2.0
BuildArch: noarch
Recommends: ansible-core >= 2.14

%description ansible
The playbooks of the collection lbstate.cluster deploy, upgrade and back up a
cluster, and remove and replace its nodes. Install this package on the machine
that runs Ansible.

%prep
%setup -q -c -T
tar --strip-components=1 -xf "%{SOURCE0}"
sed -i 's,/usr/local/,/usr/,g' ./*/lib/systemd/system/*.service

%install
install -D -m 644 lbstated.conf %{buildroot}/etc/lbstate/lbstated.conf
for part in lbctl lbstate lbstate-traffic; do
    cp -a "$part/." %{buildroot}/usr
    find "$part" -type d -path "$part/*/lb*" -printf '%%%%dir /usr/%%P\n' -o \
        -type f -regex '.*/\(copyright[^/]*\|Apache-2.0\|L?GPL-3\)' -printf '%%%%license /usr/%%P\n' -o \
        -type f -printf '/usr/%%P\n' >"$part.files"
done
mkdir -p %{buildroot}%{namespace}
cp -a ansible %{buildroot}%{namespace}/cluster
rm %{buildroot}%{namespace}/cluster/CHANGELOG.md

%post
systemd-sysusers lbstate.conf
systemd-tmpfiles --create lbstate.conf || :
%start_service lbstated.service

%preun
if [ "$1" -eq 0 ]; then
    systemctl --quiet --no-reload disable lbstated.service || :
    [ ! -d /run/systemd/system ] || systemctl stop lbstated.service || :
fi

%postun
%reload_units

%preun -n lbctl
# An upgrade leaves the registrations running, because a restart would drain their backends.
if [ "$1" -eq 0 ] && [ -d /run/systemd/system ]; then
    systemctl stop 'lbctl-register@*.service' || :
fi

%postun -n lbctl
%reload_units

%post traffic
systemd-sysusers lbstate-traffic.conf
# As the next boot would, so the administrator's own files take precedence. A container may forbid it.
if [ "$1" -eq 1 ] && [ -d /run/systemd/system ]; then
    %run_as_service /bin/sh -c 'cd /proc/sys &&
        find net -name send_redirects -o -path "net/ipv6/fib_multipath_hash_*" | sed s,^,--prefix=/, |
        xargs -r /usr/lib/systemd/systemd-sysctl' || :
fi
%start_service lbtrafficd.service

%preun traffic
if [ "$1" -eq 0 ]; then
    systemctl --quiet --no-reload disable lbtrafficd.service || :
    # A stopped daemon leaves its rules, for an upgrade. In a chroot they would be those of the host.
    if [ -d /run/systemd/system ]; then
        systemctl stop lbtrafficd.service || :
        systemctl stop lbtrafficd-shutdown.service 'lbtrafficd-holder@*.service' || :
        %run_as_service /usr/sbin/lbtrafficd --cleanup || :
        systemctl stop lbtrafficd-forwarding.service || :
    fi
fi

%postun traffic
%reload_units

%files -f lbstate.files
%dir /etc/lbstate
%config(noreplace) /etc/lbstate/lbstated.conf

%files -n lbctl -f lbctl.files

%files traffic -f lbstate-traffic.files
%dir /usr/lib/systemd/system/nftables.service.d

%files ansible
%license lbctl/share/doc/lbctl/Apache-2.0
%doc ansible/CHANGELOG.md
%{namespace}

%changelog
* %{release_date} %{packager} - %{version}-%{release}
- Release %{version}.
