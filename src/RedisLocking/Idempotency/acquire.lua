-- Takes the mutex of an idempotency key, and begins the records of the request with its token. If the mutex is held, it only reads them.
--
-- KEYS[1]      the last token
-- KEYS[2]      the lock
-- KEYS[2+i]    the i-th record
-- ARGV[1]      the TTL in ms
-- ARGV[2]      the lease id
-- ARGV[1+2*i]  identifies the content of the request, for the i-th record
-- ARGV[2+2*i]  how long that record lasts in ms
-- Returns      a number as in Mutexes/acquire.lua, and then each record as in Idempotency/begin.lua
-- Errors       LOCK, LAYOUT: a key holds what this version did not write. Nothing was changed.
-- Late         It is never repeated. A late one takes only a free lock, for an id that its process sweeps. It then leaves records without
--              an answer, as a request does that has failed. It changes no record while another request has the lock.
-- Needs        Scripting/token.lua, Scripting/layout.lua, Idempotency/record.lua
local token, failure = next_token(KEYS[1])
local holder = redis.pcall('GET', KEYS[2])
failure = failure or layout_error(holder, KEYS[2])
if failure then
  return failure
end

local reply = { token }
for i = 1, #KEYS - 2 do
  reply[1 + i] = read_record(KEYS[2 + i])
end
if holder then
  local left = redis.call('PTTL', KEYS[2])
  reply[1] = left < 0 and 0 or -math.max(left, 1)
  return reply
end

keep_token(KEYS[1], token)
for i = 1, #KEYS - 2 do
  reply[1 + i] = begin_record(KEYS[2 + i], reply[1 + i], string.format('%.0f', token), ARGV[1 + 2 * i], ARGV[2 + 2 * i])
end

-- This comes last, so that a user without permission for the records leaves no lock.
redis.call('SET', KEYS[2], ARGV[2], 'PX', ARGV[1])
return reply
