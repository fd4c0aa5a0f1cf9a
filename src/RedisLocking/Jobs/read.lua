-- Reads the progress of a job, and the clock. With an argument, it first creates the record if there is none.
--
-- A repeated or late copy is harmless, because it changes no record that exists.
--
-- KEYS[1]  the record
-- KEYS[2]  the lock
-- ARGV[1]  optional: how long a new record lasts in ms
-- Returns  the fields of Jobs/status.lua, with the clock in ms
-- Needs    Jobs/record.lua, Jobs/status.lua, Scripting/clock.lua
local now = clock_ms()
if ARGV[1] and redis.call('EXISTS', KEYS[1]) == 0 then
  write_job(read_job(), ARGV[1], 'since', string.format('%.0f', now))
end
return read_status(now)
