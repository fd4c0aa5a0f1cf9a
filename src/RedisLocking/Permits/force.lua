-- Takes a lock away from all of its holders, and grants it to the next waiters.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the TTL of a claim in ms
-- ARGV[2]  the beginning of the names of wake channels
-- ARGV[3]  the channel for forced releases
-- ARGV[4]  the largest number of holders to return
-- ARGV[5]  the number of the logical database
-- ARGV[6]  a lease that must hold the lock; empty: any
-- ARGV[7]  the deadline of the call, in ms on Redis' clock
-- Returns  { token, now, count, id, ends, ... }  taken away: a token greater than those of the holders, Redis' clock in ms, the number
--                                                of holders, and those whose leases would have ended first, with the end on that clock
--          { 0 }                                 the lock had no holder, or that lease does not hold it
--          { -1 }                                the lock is a mutex
--          { -2 }                                the deadline has passed
-- Errors   LOCK, LAYOUT: a key holds what this version did not write. TRYAGAIN: the lock's slot moves to another node of a Cluster. Nothing was changed.
-- Late     It is never repeated, and does nothing after its deadline.
-- Needs    Scripting/token.lua, Scripting/refusals.lua, Scripting/layout.lua, Waiting/forced.lua, Permits/holders.lua, Permits/handoff.lua
if now() >= tonumber(ARGV[7]) then
  return { -2 }
end

local lock = KEYS[1]
spread(lock)
local type = redis.call('TYPE', lock).ok
if type == 'string' then
  return { -1 }
end

local first, _, failure = first_holder(lock)
if failure then
  return failure
end
if not first or (ARGV[6] ~= '' and not find(lock, ARGV[6])) then
  return { 0 }
end
local token
-- This token grants nothing new, so Scripting/heldoff.lua does not refuse it.
token, failure = next_token(KEYS[3], true)
if failure then
  return failure
end

failure = moving(lock)
if failure then
  return failure
end

local count = redis.call('ZCARD', lock) - (kind_of(first) == 's' and 1 or 0)
local named = redis.call('ZRANGE', lock, 0, math.min(count, tonumber(ARGV[4])) - 1, 'WITHSCORES')
keep_token(KEYS[3], token)
redis.call('DEL', lock)
hand_off(lock, KEYS[2], KEYS[3], ARGV[1], ARGV[2])
tell_forced(ARGV[3], ARGV[5], token, lock)

local reply = { token, now(), count }
for _, part in ipairs(named) do
  reply[#reply + 1] = part
end
return reply
