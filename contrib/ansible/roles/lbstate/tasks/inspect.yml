---
# Prints YAML. The file of a package is the name that contrib/package gives to the installed version.
- name: Read the installed packages
  ansible.builtin.shell: |
    if [ -e /usr/local/sbin/lbstated ]; then
        echo "The lbstate below /usr/local would hide the packages. Remove it first; its records stay." >&2
        exit 1
    fi
    format={{ lbstate_package_format | quote }}
    if [ "$format" = auto ]; then
        if command -v apt-get >/dev/null; then format=deb; else format=rpm; fi
    fi
    if [ "$format" = deb ]; then
        echo "{format: deb, architecture: $(dpkg --print-architecture), packages: ["
        dpkg-query --show --showformat \
            '{name: ${Package}, state: ${db:Status-Status}, file: "${Package}_${Version}_${Architecture}.deb"},\n' \
            lbctl lbstate lbstate-traffic
    else
        echo "{format: rpm, architecture: $(uname -m), packages: ["
        rpm --query --all --queryformat '\{name: %{NAME}, state: installed, file: "%{NVRA}.rpm"\},\n' \
            lbctl lbstate lbstate-traffic || exit
    fi
    echo "]}"
  register: lbstate_inspection
  changed_when: false
  check_mode: false
