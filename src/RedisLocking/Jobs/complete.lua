-- Records an occurrence of a job as complete, if the lease still has the lock.
--
-- A repeated copy finds its own token as the winner, also after the lease has ended. A late one is refused once the lock has another
-- holder, or another attempt has begun. Before that, it records what is true. The script does not need the record of its attempt,
-- which a failover may have lost.
--
-- Priority StartedWork
-- KEYS[1]  the record
-- KEYS[2]  the lock
-- ARGV[1]  the id of the hold
-- ARGV[2]  the fencing token of the lease
-- ARGV[3]  the occurrence
-- ARGV[4]  how far it may be ahead of the clock in ms
-- ARGV[5]  how long the record lasts in ms
-- Returns  { 'completed' }, { 'lost' }, { 'settled' } if the holder names an occurrence that is over, or { 'ahead', the clock in ms }
-- Needs    Jobs/record.lua, Scripting/clock.lua
local job, occurrence = read_job(), tonumber(ARGV[3])
if occurrence == job.completed and job.winner == tonumber(ARGV[2]) then
  return { 'completed' }
elseif not is_holder(job) then
  return { 'lost' }
elseif occurrence == job.completed or occurrence < job.started then
  return { 'settled' }
end

local now = clock_ms()
if occurrence > job.started and occurrence * 1000 > now + ARGV[4] then
  return { 'ahead', now }
end
local attempts = occurrence == job.started and job.attempts or 1
if occurrence == job.started and is_last(job) and job.canceled == job.token then
  attempts = attempts + 1
end
-- A full Redis allows this write, and then lets the script finish. Finished work would otherwise run again.
redis.call('PEXPIRE', KEYS[1], ARGV[5])
write_job(job, ARGV[5], 'started', ARGV[3], 'attempts', attempts, 'holder', ARGV[1], 'token', ARGV[2],
  'completed', ARGV[3], 'winner', ARGV[2], 'success', string.format('%.0f', now))
return { 'completed' }
