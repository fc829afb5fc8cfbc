# The part of the spec file that cairn and cairn-cli share. packages.sh defines the macros that
# begin with cairn_, and appends the package's own file from this directory.

# Package the pinned Node unchanged: no stripping, debug package or build-id links.
%global __os_install_post %{nil}
%global debug_package %{nil}
%global _build_id_links none
# Reproducible builds.
%global _buildhost localhost
%global source_date_epoch_from_changelog 0
%global use_source_date_epoch_as_buildtime 1
%global clamp_mtime_to_source_date_epoch 1

Name: %{cairn_name}
Version: %{cairn_version}
Release: 1
Summary: %{cairn_summary}
License: Apache-2.0
# The build host may be Debian, or have another architecture.
AutoReqProv: no
Requires: glibc >= 2.28, libatomic, libstdc++, coreutils
%if "%{name}" == "cairn"
Requires: findutils, grep, systemd >= 239
Conflicts: cairn-cli
%else
Conflicts: cairn
%endif

%description
%{cairn_description}

%install
cp -al "%{cairn_stage}/." "%{buildroot}"

%pre
# rpm would overwrite a server that it does not track, and leave that version's other files behind.
if [ "$1" = 1 ] && [ -e /usr/lib/systemd/system/cairn.service ] && [ ! -d /usr/share/licenses/cairn ]; then
  echo 'cairn: the server is already installed without a package' >&2
  echo 'cairn: to remove it and keep its settings and data: sh /usr/lib/cairn/uninstall.sh' >&2
  exit 1
fi

%postun
if [ -d /run/systemd/system ]; then systemctl daemon-reload || true; fi

%files
%defattr(-,root,root,-)
%dir /etc/cairn
%dir /etc/cairn/services
/usr/bin/cairn
/usr/lib/cairn
/usr/lib/systemd/system/*
/usr/share/bash-completion/completions/cairn
%doc /usr/share/doc/cairn
%doc /usr/share/man/man1/cairn.1.gz
%license /usr/share/licenses/%{name}
%if "%{name}" == "cairn"
%dir /etc/cairn/conf.d
%dir /etc/cairn/zones
%endif

