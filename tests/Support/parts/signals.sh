# shellcheck shell=bash
# tests/run.sh sources this first, for the commands whose tests send signals.
#
# In the background and under nohup, a shell has signals ignored. Children inherit that, but tests send these signals to the processes that they
# start. A session of its own keeps the tests from a hangup. It is one session for all, because Linux compares nice values only within a session.
if grep -qE '^SigIgn:.*[1-7]$' /proc/self/status 2>/dev/null; then
  exec setsid --wait env --default-signal=HUP,INT,QUIT bash "$0" "$@"
fi
