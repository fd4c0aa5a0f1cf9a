-- Reads the progress of a job, and the clock. With an argument, it first creates the record if there is none.
--
-- A repeated or late copy is harmless, because it changes no record that exists.
--
-- KEYS[1]  the record
-- ARGV[1]  optional: how long a new record lasts in ms
-- Returns  started, attempts, completed, success, since, token, starts, starter, scheduler and scheduled, each nil if there is none,
--          and the clock in ms
-- Needs    Jobs/record.lua, Scripting/clock.lua
local now = clock_ms()
if ARGV[1] and redis.call('EXISTS', KEYS[1]) == 0 then
  write_job(read_job(), ARGV[1], 'since', string.format('%.0f', now))
end
local fields = redis.call('HMGET', KEYS[1], 'started', 'attempts', 'completed', 'success', 'since', 'token', 'starts', 'starter', 'scheduler', 'scheduled')
fields[11] = now
return fields
