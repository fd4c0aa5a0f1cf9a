-- Checks whether a lease holds its lock. If so, renews it for the full TTL and reserves new tokens. It is used after the answer
-- to an acquire was lost.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the lease id
-- ARGV[2]  the TTL in ms
-- ARGV[3]  how many tokens to reserve (at least 1)
-- Returns  > 0  the lease holds the lock and there is no waiter; this is the first token
--          < 0  the same, negated, if there is a waiter
--          0    the lease does not hold the lock; an acquire may still arrive, so the caller sweeps the id
-- Errors   LAYOUT: the counter holds what this version did not write. Nothing was changed.
-- Late     A late one never shortens the lease. Its tokens stay unused.
-- Needs    Scripting/token.lua, Permits/holders.lua
spread(KEYS[1])
local found, ends = find(KEYS[1], ARGV[1])
if not found then
  return 0
end

local token, failure = next_token(KEYS[3])
if failure then
  return failure
end

prolong(KEYS[1], found, ARGV[2], ends)
keep_token(KEYS[3], token + ARGV[3] - 1)
return redis.call('EXISTS', KEYS[2]) == 0 and token or -token
