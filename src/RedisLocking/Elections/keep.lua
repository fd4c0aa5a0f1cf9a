-- Keeps the leader's value as long as its lease. It stands before Mutexes/pin.lua, which renews the lease.
--
-- KEYS[1]  the lock
-- KEYS[2]  the leader's value
-- ARGV[1]  the lease id
-- ARGV[2]  the TTL in ms
-- Returns  nothing; the script continues with the pin
-- Needs    Scripting/layout.lua, Scripting/outlast.lua
-- MGET returns nothing for a key of another type.
if is_held_by(redis.call('MGET', KEYS[1])[1], ARGV[1]) then
  outlast(KEYS[2], 2 * ARGV[2])
end
