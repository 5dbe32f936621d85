# scripts/packaging/system-packages.ts defines the quorate_* macros, and replaces each @NAME@ line with that script of the Debian package.

# The files are shipped as they are, not stripped or rewritten.
%global __spec_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
%global _binary_payload w6.gzdio
# SHA-256, because a system in FIPS mode refuses MD5.
%global _binary_filedigest_algorithm 8
# The same commit gives the same bytes.
%global _buildhost quorate
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: quorate
Version: %{quorate_version}
Release: %{quorate_release}
Summary: ZooKeeper-compatible coordination service
License: Apache-2.0
# A scan would require the system's Node.js, and offer the addons to other packages.
AutoReqProv: no
# These are RHEL 8's libraries. Only the optional RocksDB addon needs later ones, and a server that cannot load it says so.
Requires: libc.so.6(GLIBC_2.28)(64bit), libstdc++.so.6(GLIBCXX_3.4.25)(64bit), libgcc_s.so.1()(64bit)
Requires: bash, coreutils, findutils, grep, /usr/sbin/useradd
Suggests: krb5-libs

%description
This package has the server, its web console and the quorate command. It
includes its own Node.js, and never starts or restarts the server.
RocksDB storage needs glibc 2.34 and the libstdc++ of GCC 11, as in RHEL 9.

%install
mkdir -p "$RPM_BUILD_ROOT"
cp -alT '%{quorate_root}' "$RPM_BUILD_ROOT"

%files
%defattr(-,root,root,-)
%dir /etc/quorate
%config(noreplace) /etc/quorate/zoo_sample.cfg
/usr/bin/quorate
/usr/lib/quorate
/usr/lib/systemd/system/quorate.service
/usr/share/bash-completion/completions/quorate
/usr/share/fish/vendor_completions.d/quorate.fish
/usr/share/zsh/site-functions/_quorate
/usr/share/quorate
%doc /usr/share/doc/quorate
%doc /usr/share/man/man1/quorate.1.gz

%posttrans
# Any earlier scriptlet would still see the files that only the previous release has.
set -- configure
@postinst@

%preun
[ "$1" = 0 ] || exit 0
set -- remove
@prerm@

%postun
[ "$1" = 0 ] || exit 0
set -- purge
@postrm@
