-- Forgets a request, unless another one was noted in its place.
--
-- A repeated or late copy is harmless, because no other request writes the same bytes.
--
-- KEYS[1]  the record
-- KEYS[2]  the mark that the request was withdrawn, which stops its late calls of Idempotency/write.lua
-- ARGV[1]  the note of the request
-- ARGV[2]  its outcome, or the note again
-- ARGV[3]  how long the mark lasts in ms; 0 if all calls of the request were answered, so that it needs none
-- Returns  1
local record = redis.call('GET', KEYS[1])
if record == ARGV[1] or record == ARGV[2] then
  redis.call('DEL', KEYS[1])
end
if ARGV[3] ~= '0' then
  redis.call('SET', KEYS[2], '', 'PX', ARGV[3])
end
return 1
