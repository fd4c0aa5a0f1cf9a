-- Records the result of a job's requested run, if its lease still has the lock.
--
-- A repeated copy finds its own result, even after the lease is released. A late one finds another run or request, or a lock that the
-- lease no longer holds, and changes nothing.
--
-- Priority StartedWork
-- KEYS[1]  the record
-- KEYS[2]  the lock
-- ARGV[1]  the id of the hold
-- ARGV[2]  the fencing token of the lease
-- ARGV[3]  'succeeded', 'failed' or 'interrupted'
-- ARGV[4]  how long the record lasts in ms
-- Returns  1 if the run has this result, or else 0
-- Needs    Jobs/record.lua, Jobs/requested.lua, Scripting/clock.lua
local now = clock_ms()
local run = read_run(now)
if not is_last(run) then
  return 0
elseif run.state ~= 'running' then
  return run.state == ARGV[3] and 1 or 0
end
-- On a full Redis, the run would otherwise be reported as interrupted.
allow_writes()
write_job(read_job(), ARGV[4], 'run_state', ARGV[3], 'run_finished', string.format('%.0f', now))
return 1
