"""The playbooks install RPM packages with dnf, on one node that is listed by its address."""
from ansible_control import DEPLOY, UPGRADE, Control, counted, members
from machine_site import ADDRESSES, Client

NODE = "192.0.2.11"


def install_empty(machine, name, provides=()):
    machine.write("/root/empty.spec", "\n".join([
        f"Name: {name}", "Version: 0.1", "Release: 1", "Summary: Empty", "License: none",
        *(f"Provides: {each}" for each in provides), "%description", "%files", ""]))
    machine.run(f"""rpmbuild -bb empty.spec
        rpm --upgrade --oldpackage --nodeps rpmbuild/RPMS/*/{name}-0.1-1.*""", "/root")


def test_one_node(site):
    control = Control(site)
    n1, = control.boot(1)
    # rpm knows nothing of Debian's libraries.
    needs = set(n1.run("rpm --query --package --requires lb*.rpm").splitlines())
    install_empty(n1, "debian", [each.replace(">=", "=") for each in needs
                                 if not each.startswith(("rpmlib(", "config(", "lb"))])
    control.hosts = {NODE: {"lbstate_package_format": "rpm"}}
    control.save()
    control.run(DEPLOY)
    Client(site.client, ADDRESSES[0]).connect().close()
    assert members(n1) == ["node-192-0-2-11,ONLINE"]
    assert counted(control.run(DEPLOY), "changed") == []
    assert counted(control.run(UPGRADE), "changed") == []

    # No earlier release has RPM packages.
    version = n1.run("rpm --query lbstate-traffic")
    n1.run("rpm --erase --justdb --noscripts lbstate-traffic")
    install_empty(n1, "lbstate-traffic")
    assert counted(control.run(UPGRADE), "changed") == [NODE]
    assert n1.run("rpm --query lbstate-traffic") == version
    Client(site.client, ADDRESSES[0]).connect().close()
