-- Reads the fields of a job's record that its status consists of.
--
-- KEYS     of the calling script: the record, then the lock
-- ARGV     none
-- Returns  read_status(now)  started, attempts, completed, success, since, token, starts, starter, scheduler, scheduled, limit,
--                            limits, retry and allowed, each nil if there is none, and then the argument. The count, state,
--                            and the times of the request, start and finish of the requested run follow.
-- Needs    Jobs/requested.lua
local function read_status(now)
  local fields = redis.call('HMGET', KEYS[1], 'started', 'attempts', 'completed', 'success', 'since', 'token', 'starts', 'starter',
    'scheduler', 'scheduled', 'limit', 'limits', 'retry', 'allowed')
  fields[15] = now
  local run = read_run(now)
  fields[16] = run.count
  fields[17] = run.state
  fields[18] = run.requested
  fields[19] = run.started
  fields[20] = run.finished
  return fields
end
