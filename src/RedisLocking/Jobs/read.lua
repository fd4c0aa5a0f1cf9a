-- Reads the progress of a job, and the clock.
--
-- A repeated or late copy is harmless, because the script only reads.
--
-- KEYS[1]  the record, as in Jobs/record.lua
-- ARGV     none
-- Returns  started, attempts, completed and success, each nil if there is none, and the clock in ms
-- Needs    Scripting/clock.lua
local fields = redis.call('HMGET', KEYS[1], 'started', 'attempts', 'completed', 'success')
fields[5] = clock_ms()
return fields
