-- Stores the answer of a request that has an idempotency key, unless a later request has begun.
--
-- A repeated or late copy changes nothing while the record lasts. A request can store a second answer under its token, so the
-- fields writer and call say which call was the last. After the record has ended, a late copy stores its answer anew, and a
-- request that is running then replaces it.
--
-- Priority StartedWork
-- KEYS[1]  the record, as in Idempotency/record.lua
-- ARGV[1]  the fencing token of the request's lease
-- ARGV[2]  identifies the content of the request
-- ARGV[3]  how long the record lasts in ms
-- ARGV[4]  the answer
-- ARGV[5]  identifies the client
-- ARGV[6]  the number of the call, which rises with each call of the client
-- Returns  1 if the answer is stored, 0 if a later request has begun
local token, writer, call = unpack(redis.call('HMGET', KEYS[1], 'token', 'writer', 'call'))
if token and tonumber(token) > tonumber(ARGV[1]) then
  return 0
end
if token == ARGV[1] and writer == ARGV[5] and tonumber(call) >= tonumber(ARGV[6]) then
  return 1
end

-- At maxmemory, Redis lets a script add data only after it has written. If the response were rejected, a retry would run the handler again.
-- The second PEXPIRE is for a record that has expired in the meantime.
redis.call('PEXPIRE', KEYS[1], ARGV[3])
redis.call('HMSET', KEYS[1], 'token', ARGV[1], 'request', ARGV[2], 'answer', ARGV[4], 'writer', ARGV[5], 'call', ARGV[6])
redis.call('PEXPIRE', KEYS[1], ARGV[3])
return 1
