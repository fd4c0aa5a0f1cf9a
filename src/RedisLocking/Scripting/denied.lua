-- Whether the user lacks the permission for a command. Unlike a call of the command, this leaves no entry in the server's ACL LOG.
--
-- KEYS[1]  the command's key
-- ARGV[1]  its name
-- ARGV[2+] its arguments after the key
-- Returns  1 if it is denied; 0 if it is allowed, or the server cannot tell
-- Late     It reads and changes nothing.
local knows, allowed = pcall(function()
  return redis.acl_check_cmd(ARGV[1], KEYS[1], unpack(ARGV, 2))
end)
return knows and not allowed and 1 or 0
