-- The extra run that an operator last requested. Its fields are part of the job's record, and no script for an occurrence uses them.
-- Times are ms since 1970.
--
--   run_state      'requested', 'running', 'succeeded', 'failed' or 'interrupted'
--   run_requested  when the run was last requested
--   run_expires    when that request expires
--   run_count      the number of requested runs that have started
--   run_holder     the id under which the last started run held the lock
--   run_token      the fencing token of that run
--   run_started    when it started, or an empty string after a new request
--   run_finished   when its result was recorded, or an empty string
--
-- KEYS     of the calling script: the record, then the lock
-- ARGV     none
-- Returns  read_run(now)  the fields as a table, which is_running, is_last and is_holder accept in place of a job. Its state is
--                         'expired' for a request that is too old, and 'interrupted' for a run that has lost the lock.
-- Needs    Jobs/record.lua
local function read_run(now)
  local fields = redis.call('HMGET', KEYS[1], 'run_state', 'run_requested', 'run_expires', 'run_count', 'run_holder', 'run_token', 'run_started',
    'run_finished')
  local run = {
    state = fields[1],
    requested = fields[2],
    count = tonumber(fields[4]) or 0,
    holder = fields[5],
    token = tonumber(fields[6]),
    started = fields[7],
    finished = fields[8],
  }
  if run.state == 'requested' and now >= tonumber(fields[3]) then
    run.state = 'expired'
  elseif run.state == 'running' and not is_running(run) then
    run.state = 'interrupted'
  end
  return run
end
