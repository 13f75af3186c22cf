# SPDX-License-Identifier: BSD-2-Clause
# The archive's files as an rpm. archive/make defines work, glibc and dht_version.

# The files must stay as SHA256SUMS has them, and the same input must give the same rpm.
%global __os_install_post %{nil}
%global _build_id_links none
%global _buildhost localhost
%global use_source_date_epoch_as_buildtime 1
%global _binary_payload w6.gzdio

Name: dht
Version: %{dht_version}
Release: 1
Summary: Directory of who has which hash, and rollouts of files to a fleet
License: BSD-2-Clause, and those in /opt/dht/licences
# Its libraries are for dht alone.
AutoReqProv: no
Requires: libc.so.6(GLIBC_%{glibc})(64bit)
Requires(pre,post,preun): coreutils, grep, sed, systemd

%description
dht's server, client and file sharing, with their libraries, in /opt/dht.

%install
mkdir -p %{buildroot}/opt
cp -a %{work}/dht %{buildroot}/opt

%pre -f %{work}/check

%post
/opt/dht/install --rpm install

%preun
[ "$1" != 0 ] || /opt/dht/install --rpm remove

%files
%defattr(-,root,root,-)
/opt/dht
