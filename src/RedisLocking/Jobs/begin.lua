-- Counts an attempt for an occurrence of a job, unless it must not run.
--
-- A repeated copy finds its own attempt, and counts nothing. A late one is refused once the lock has another holder, or another
-- attempt has begun. Before that, it counts an attempt that does not run, as a crash does.
--
-- KEYS[1]  the record
-- KEYS[2]  the lock
-- ARGV[1]  the id of the hold
-- ARGV[2]  the fencing token of the lease
-- ARGV[3]  the occurrence
-- ARGV[4]  how far it may be ahead of the clock in ms
-- ARGV[5]  how long the record lasts in ms
-- ARGV[6]  the largest number of attempts
-- ARGV[7]  the scheduler, or an empty text
-- Returns  { 'run', attempt }, { 'completed' }, { 'superseded' }, { 'given-up' }, { 'lost' }, or { 'ahead', the clock in ms }
-- Needs    Jobs/record.lua, Scripting/clock.lua
local job, occurrence = read_job(), tonumber(ARGV[3])
if not is_holder(job) then
  return { 'lost' }
elseif occurrence == job.completed then
  return { 'completed' }
elseif occurrence < job.started then
  return { 'superseded' }
elseif occurrence == job.started and is_last(job) then
  return { 'run', job.attempts }
end

local attempt = occurrence == job.started and job.attempts + 1 or 1
local is_retry = occurrence == job.retry and attempt == job.allowed
if attempt > tonumber(ARGV[6]) and not is_retry then
  -- The last attempt might have recorded a higher limit or none, so the job wouldn't be listed as abandoned.
  allow_writes()
  redis.call('HMSET', KEYS[1], 'version', job.version, 'limit', ARGV[6], 'limits', string.format('%.0f', job.token or 0))
  return { 'given-up' }
end
local now = clock_ms()
if occurrence * 1000 > now + ARGV[4] then
  return { 'ahead', now }
end
write_job(job, ARGV[5], 'started', ARGV[3], 'attempts', attempt, 'holder', ARGV[1], 'token', ARGV[2], 'starter', ARGV[7], 'starts', ARGV[2],
  'limit', ARGV[6], 'limits', ARGV[2])
return { 'run', attempt }
