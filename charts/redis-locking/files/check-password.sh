# shellcheck shell=sh
# The probes send the password unchanged, but a Redis configuration file can't contain a line break, and the service trims its settings.
case $REDISCLI_AUTH in
  *[[:cntrl:]]*)
    echo "The Redis password contains a control character, such as a trailing line break. Recreate its Secret, with 'printf %s' instead of 'echo'." >&2
    exit 1
    ;;
esac
