-- Records the start of a job's requested run, if a request is pending.
--
-- A repeated copy finds its own run, and starts no other. A late one is rejected once the lock has another holder. Before that, it can
-- start a run whose work doesn't run, as a crash does.
--
-- KEYS[1]  the record
-- KEYS[2]  the lock
-- ARGV[1]  the id of the hold
-- ARGV[2]  the fencing token of the lease
-- ARGV[3]  how long the record lasts in ms
-- Returns  { 'run', the time of the request in ms }, { 'none' } or { 'lost' }
-- Needs    Jobs/record.lua, Jobs/requested.lua, Scripting/clock.lua
local now = clock_ms()
local job, run = read_job(), read_run(now)
if not is_holder(job) or not is_holder(run) then
  return { 'lost' }
elseif is_last(run) and run.state == 'running' then
  return { 'run', run.requested }
elseif is_last(run) or run.state ~= 'requested' then
  return { 'none' }
end
write_job(job, ARGV[3], 'run_state', 'running', 'run_count', run.count + 1, 'run_holder', ARGV[1], 'run_token', ARGV[2],
  'run_started', string.format('%.0f', now))
return { 'run', run.requested }
