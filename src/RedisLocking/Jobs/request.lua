-- Requests one extra run of a job. The run itself starts in start.lua.
--
-- A repeated or late copy requests the same run if that hasn't started. Otherwise, it finds another number of runs, and changes nothing.
--
-- KEYS[1]  the record
-- KEYS[2]  the lock
-- ARGV[1]  the number of started requested runs that the caller has seen
-- ARGV[2]  how long the request lasts in ms
-- ARGV[3]  how long the record lasts in ms
-- Returns  'accepted', 'unknown', 'changed' or 'running'
-- Needs    Jobs/record.lua, Jobs/requested.lua, Scripting/clock.lua
local now = clock_ms()
local run = read_run(now)
if redis.call('EXISTS', KEYS[1]) == 0 then
  return 'unknown'
elseif run.count ~= tonumber(ARGV[1]) then
  return 'changed'
elseif run.state == 'running' then
  return 'running'
end
write_job(read_job(), ARGV[3], 'run_state', 'requested', 'run_requested', string.format('%.0f', now),
  'run_expires', string.format('%.0f', now + ARGV[2]), 'run_started', '', 'run_finished', '')
return 'accepted'
