%post
# The registration units are not restarted, because a restart would drain their instances.
if [ -d /run/systemd/system ]; then systemctl daemon-reload; fi
