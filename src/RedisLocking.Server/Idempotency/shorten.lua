-- Lets the record of a request end sooner.
--
-- A repeated or late copy is harmless, because it never extends a record, and the record of another request begins with other bytes.
--
-- KEYS[1]  the record
-- ARGV[1]  its first bytes
-- ARGV[2]  how long it lasts at most in ms
-- Returns  1
local record = redis.call('GET', KEYS[1])
if record and string.sub(record, 1, #ARGV[1]) == ARGV[1] and redis.call('PTTL', KEYS[1]) > tonumber(ARGV[2]) then
  redis.call('PEXPIRE', KEYS[1], ARGV[2])
end
return 1
