-- The vote of one server for leases that continue. Checks whether it has the leases, and if so, renews them for the full TTL. It is
-- used to get more tokens, which are written back like those of an acquire.
--
-- KEYS[1]       the last token
-- KEYS[1+i]     the i-th lock
-- KEYS[1+n+i]   marks that a process waits for it, where n is the number of locks
-- ARGV[1]       the TTL in ms
-- ARGV[1+i]     the i-th lease id
-- Returns       one string of signed big-endian numbers of 8 bytes, one for each lock:
--               > 0  the server has the lease and no process waits; this is the last token of this server plus one
--               < 0  the same, negated, if a process waits
--               0    the server does not have the lease
-- Errors        LAYOUT: the counter holds what this version did not write. Nothing was changed.
-- Late          A late one sets the full TTL, which shortens nothing.
-- Needs         Scripting/token.lua, Scripting/bytes.lua
local n = #ARGV - 1
local last, failure = last_token(KEYS[1])
if failure then
  return failure
end

local holders = redis.call('MGET', unpack(KEYS, 2, n + 1))
local replies = {}
for i = 1, n do
  local reply = 0
  if holders[i] == ARGV[1 + i] then
    redis.call('PEXPIRE', KEYS[1 + i], ARGV[1])
    reply = (last + 1) * (redis.call('EXISTS', KEYS[1 + n + i]) == 1 and -1 or 1)
  end
  replies[i] = as_bytes(reply)
end
return table.concat(replies)
