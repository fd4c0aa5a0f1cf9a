-- Reads the progress of a job together with its lock, so that an attempt that completes concurrently never appears to have failed.
--
-- A repeated or late copy is harmless, because it changes nothing.
--
-- KEYS[1]  the record
-- KEYS[2]  the lock
-- ARGV     none
-- Returns  the fields of Jobs/status.lua, with the clock in ms, and then 1 if the last attempt still has the lock, or else 0.
--          The reply is empty if the key doesn't exist or has another type.
-- Needs    Jobs/record.lua, Jobs/status.lua, Scripting/clock.lua
if redis.call('TYPE', KEYS[1]).ok ~= 'hash' then
  return {}
end
local fields = read_status(clock_ms())
fields[21] = is_running(read_job()) and 1 or 0
return fields
