-- The record of a request that has an idempotency key: a hash with the fields token, request and answer.
--
-- KEYS     none of its own
-- ARGV     none
-- Returns  read_record(key)  the record's token, request and answer; each is false if there is none
--          begin_record(key, record, token, request, lasts)
--                            gives the token to a record that is missing, or that has no answer, the same request and a smaller
--                            token. Returns the record as it is then, or false if it was missing.
local function read_record(key)
  return redis.call('HMGET', key, 'token', 'request', 'answer')
end

local function begin_record(key, record, token, request, lasts)
  if record[1] and (record[3] or record[2] ~= request or tonumber(record[1]) >= tonumber(token)) then
    return record
  end
  redis.call('HMSET', key, 'token', token, 'request', request)
  redis.call('PEXPIRE', key, lasts)
  return record[1] and { token, request, false }
end
