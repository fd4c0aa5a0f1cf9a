-- Reads the progress of a job, and the clock. With an argument, it first creates the record if there is none.
--
-- A repeated or late copy is harmless, because it changes no record that exists.
--
-- KEYS[1]  the record, as in Jobs/record.lua
-- ARGV[1]  optional: how long a new record lasts in ms
-- Returns  started, attempts, completed, success and since, each nil if there is none, and the clock in ms
-- Needs    Scripting/clock.lua
local now = clock_ms()
if ARGV[1] and redis.call('EXISTS', KEYS[1]) == 0 then
  redis.call('HMSET', KEYS[1], 'since', string.format('%.0f', now))
  redis.call('PEXPIRE', KEYS[1], ARGV[1])
end
local fields = redis.call('HMGET', KEYS[1], 'started', 'attempts', 'completed', 'success', 'since')
fields[6] = now
return fields
