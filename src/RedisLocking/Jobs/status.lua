-- Reads the fields of a job's record that its status consists of.
--
-- KEYS     of the calling script: the record
-- ARGV     none
-- Returns  read_status(now)  started, attempts, completed, success, since, token, starts, starter, scheduler, scheduled, limit,
--                            limits, retry and allowed, each nil if there is none, and then the argument
local function read_status(now)
  local fields = redis.call('HMGET', KEYS[1], 'started', 'attempts', 'completed', 'success', 'since', 'token', 'starts', 'starter',
    'scheduler', 'scheduled', 'limit', 'limits', 'retry', 'allowed')
  fields[15] = now
  return fields
end
