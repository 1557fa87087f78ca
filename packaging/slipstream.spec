# The rpm of a release. scripts/release defines the three macros slipstream_*: the version, the installed files, and packaging/debian.

# The files are finished: rpmbuild must not strip or compress them again.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
# What RHEL 8 reads, also in FIPS mode: gzip and SHA-256.
%global _binary_payload w6.gzdio
%global _binary_filedigest_algorithm 8

Name: slipstream
Version: %{slipstream_version}
Release: 1
Summary: Copies topics of Kafka clusters
License: Apache-2.0
# The libraries in /usr/lib/slipstream are for this program only. Other packages must not take them for the system's.
AutoReqProv: no
Requires: glibc >= 2.28, ca-certificates
Requires(post): coreutils, /usr/bin/getent, /usr/sbin/useradd
Requires(postun): coreutils, findutils

%description
Follows the leaders of topic-partitions and keeps byte-identical copies in
Kafka's own file format, backs them up in object storage, or mirrors them from cluster to cluster.

%install
mkdir -p "%{buildroot}"
cp -a "%{slipstream_root}/usr" "%{buildroot}"

%files
%defattr(-,root,root)
/usr/bin/slipstream
/usr/lib/slipstream
/usr/lib/systemd/system/*
/usr/share/bash-completion/completions/slipstream
/usr/share/fish/vendor_completions.d/slipstream.fish
/usr/share/zsh/*/_slipstream
/usr/share/slipstream
%doc /usr/share/doc/slipstream
%doc /usr/share/man/man1/*

# These run the scripts of the Debian package, with the arguments that dpkg would pass. rpm passes the number of versions that remain.
%post
if [ "$1" -gt 1 ]; then set -- configure earlier; else set -- configure; fi
%include %{slipstream_scripts}/postinst

%preun
if [ "$1" -gt 0 ]; then set -- upgrade; else set -- remove; fi
%include %{slipstream_scripts}/prerm

%postun
if [ "$1" -gt 0 ]; then set -- upgrade; else set -- purge; fi
%include %{slipstream_scripts}/postrm
