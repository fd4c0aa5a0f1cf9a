-- Allows the next attempt for an incomplete occurrence of a job, regardless of the limit. The attempt itself starts in begin.lua.
--
-- A repeated copy allows the same attempt number. A late one finds another number of attempts, and changes nothing.
--
-- KEYS[1]  the record
-- KEYS[2]  the lock
-- ARGV[1]  the occurrence
-- ARGV[2]  the number of attempts that the caller has seen
-- ARGV[3]  how long the record lasts in ms
-- Returns  'accepted', 'completed', 'superseded', 'not-started', 'running' or 'changed'
-- Needs    Jobs/record.lua
local job, occurrence = read_job(), tonumber(ARGV[1])
if occurrence == job.completed then
  return 'completed'
elseif occurrence < job.started then
  return 'superseded'
elseif occurrence > job.started then
  return 'not-started'
elseif is_running(job) then
  return 'running'
elseif job.attempts ~= tonumber(ARGV[2]) then
  return 'changed'
end
write_job(job, ARGV[3], 'retry', ARGV[1], 'allowed', job.attempts + 1)
return 'accepted'
