-- Asks for a lock that a caller is willing to wait for. The first ask joins the queue, and later ones return its state. Each ask
-- also grants the lock to the head of the queue if there is room. Therefore a lost message costs only time.
--
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the lease id, which is also the place in the queue
-- ARGV[2]  the TTL in ms
-- ARGV[3]  how many tokens a mutex would reserve; these kinds get one
-- ARGV[4]  1: join; 2: join in front, after a missed turn; 0: ask again. An id joins only once, and asking again never adds it.
-- ARGV[5]  the TTL of a claim in ms
-- ARGV[6]  the beginning of the names of wake channels
-- ARGV[7]  how long the queue outlives its last ask, in ms
-- ARGV[8]  when the provider was started, in ms on its own clock
-- Returns  { 1, token, 1, other }      granted, for the full TTL
--          { 2, ms, in front, other }  queued and subscribed; the remaining TTL of the first lease, and how many are in front
--          { 3, ms, in front, other }  queued, but this process is not subscribed to its wake channel
--          { 0, 0, 0, 0 }              the id is no longer in the queue: join again with a new id
--          { 4, ms, 0, 0 }             refused for good: an upgrade whose reader has ended, or while another upgrade waits
--          other is 1 if another provider uses a different number of permits for the semaphore
-- Errors   LOCK, LAYOUT: a key holds what this version did not write, or the lock is one of another kind. Nothing was changed.
--          The lock has room, but there is no token, as in a hold-off: the id keeps its place until its process leaves.
-- Late     A late join is swept. Any other late ask only sets the full TTL of an id that has the lock.
-- Needs    Scripting/token.lua, Scripting/layout.lua, Waiting/alert.lua, Permits/holders.lua, Permits/handoff.lua
local lock, queue, counter = KEYS[1], KEYS[2], KEYS[3]
local id, ttl, joins = ARGV[1], tonumber(ARGV[2]), ARGV[4] ~= '0'
local kind = kind_of(id)
local other = 0

local function granted()
  local token, failure = next_token(counter)
  if failure then
    return failure
  end
  hold(lock, id, ttl, ARGV[8])
  keep_token(counter, token)
  return { 1, token, 1, other }
end

local admitted, ends, failure = admits(lock, id)
if failure then
  return failure
end
if redis.call('ZSCORE', lock, id) then
  return granted()
end

if is_refused(lock, queue, id, ARGV[6]) then
  redis.call('ZREM', queue, id)
  return { 4, math.max((ends or now()) - now(), 0), 0, 0 }
end
if ends and offer_size(lock, id, ARGV[8]) then
  other = 1
  admitted = admits(lock, id)
end
if joins and admitted and (kind == 'u' or redis.call('EXISTS', queue) == 0) then
  return granted()
end

local place
if ARGV[4] == '2' and kind ~= 'u' then
  -- The head has not asked for an alert, and now needs one.
  alert(queue, ARGV[6], true)
  place = 1
elseif not joins then
  local score = redis.call('ZSCORE', queue, id)
  if not score then
    return { 0, 0, 0, 0 }
  end
  place = math.floor(tonumber(score))
end
local heard = join(queue, id, place, ARGV[6], ARGV[7])
local handed, refusal = hand_off(lock, queue, counter, ARGV[5], ARGV[6])
if handed[id] then
  return granted()
elseif refusal then
  return refusal
end

local _, first_ends = first_holder(lock, kind)
return { heard and 2 or 3, math.max((first_ends or now()) - now(), 0), redis.call('ZRANK', queue, id) or 0, other }
