-- Takes back an attempt of a job that its caller has stopped. If the work still completes, complete.lua counts the attempt again.
--
-- A repeated copy finds a smaller number, and a late one finds another attempt. Both change nothing.
--
-- Priority StartedWork
-- KEYS[1]  the record
-- KEYS[2]  the lock
-- ARGV[1]  the id of the hold
-- ARGV[2]  the fencing token of the lease
-- ARGV[3]  the number of the attempt
-- Returns  0
-- Needs    Jobs/record.lua
local job = read_job()
if is_last(job) and job.started ~= job.completed and job.attempts > 0 and job.attempts == tonumber(ARGV[3]) then
  -- On a full Redis, the canceled attempt would otherwise count as a failure.
  allow_writes()
  redis.call('HMSET', KEYS[1], 'version', job.version, 'attempts', job.attempts - 1, 'canceled', ARGV[2])
end
return 0
