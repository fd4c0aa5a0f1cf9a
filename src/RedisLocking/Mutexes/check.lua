-- Reads the remaining TTL of a lease. Changes nothing.
--
-- KEYS[1]  the lock
-- ARGV[1]  the lease id
-- Returns  the remaining TTL in ms; if the key was made persistent, a number greater than any TTL
--          -1  the lease has ended
-- Needs    Scripting/layout.lua
local FOREVER = 9007199254740991

-- MGET returns nothing for a key of another type.
if not is_held_by(redis.call('MGET', KEYS[1])[1], ARGV[1]) then
  return -1
end
local left = redis.call('PTTL', KEYS[1])
return left < 0 and FOREVER or left
