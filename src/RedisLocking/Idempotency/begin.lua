-- Begins a request that has an idempotency key, or returns what an earlier request has left.
--
-- A repeated or late copy changes nothing while the record lasts, because it finds its own token, a greater one, or what
-- refused the call. After that, it leaves a record without an answer, as a request does that has failed.
--
-- KEYS[1]  the record, a hash with the fields token, request and answer
-- ARGV[1]  the fencing token of the request's lease
-- ARGV[2]  identifies the content of the request
-- ARGV[3]  how long the record lasts in ms
-- Returns  the record's token, request and answer; the answer is nil if there is none
local record = redis.call('HMGET', KEYS[1], 'token', 'request', 'answer')
if record[1] and (record[3] or record[2] ~= ARGV[2] or tonumber(record[1]) >= tonumber(ARGV[1])) then
  return record
end
redis.call('HMSET', KEYS[1], 'token', ARGV[1], 'request', ARGV[2])
redis.call('PEXPIRE', KEYS[1], ARGV[3])
return { ARGV[1], ARGV[2], false }
