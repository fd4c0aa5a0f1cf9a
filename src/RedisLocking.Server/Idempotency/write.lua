-- Notes that a request has begun, or replaces that note by its outcome.
--
-- A repeated or late copy changes nothing: it finds its own value, a later one, or the mark of Idempotency/withdraw.lua. If the record
-- has expired, a late copy writes it again for its time. It never replaces the record of another request.
--
-- KEYS[1]  the record
-- KEYS[2]  the mark that the request was withdrawn
-- ARGV[1]  the note of the request
-- ARGV[2]  what to write: the note or the outcome
-- ARGV[3]  how long it lasts in ms
-- Returns  the record if it is neither of the two, else nil
local record = redis.call('GET', KEYS[1])
if record == ARGV[2] then
  return false
elseif record and record ~= ARGV[1] then
  return record
end
if redis.call('EXISTS', KEYS[2]) == 0 then
  redis.call('SET', KEYS[1], ARGV[2], 'PX', ARGV[3])
end
return false
