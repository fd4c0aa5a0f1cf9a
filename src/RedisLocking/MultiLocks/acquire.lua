-- Takes several locks of any kind at once: all of them or none, or else the locks before the first one that is unavailable.
--
-- KEYS[1]      the last token
-- KEYS[1+i]    the i-th lock
-- KEYS[1+n+i]  its queue, where n is the number of locks; all keys are in one slot
-- ARGV[1]      the TTL of a claim in ms
-- ARGV[2]      the beginning of the names of wake channels
-- ARGV[3]      when the provider was started, in ms on its own clock
-- ARGV[4]      1: take the locks before the first one that is unavailable; 0: take none then
-- ARGV[5]      how many tokens to reserve for each lock (at least 1)
-- ARGV[2i+4]   the i-th lease id
-- ARGV[2i+5]   its TTL in ms
-- Returns      { 0, 0, 0, token, count }        all were granted; the first lock has count tokens from this one, and the others follow
--              { i, ms, queued, token, count }  the i-th lock is held or has waiters; the first lease that must end before ends in this
--                                               time, and queued is 1 if it has waiters. The last two are 0 if no lock was granted
--              { i, -1, text }                  the i-th lock contains data that this version did not write, or is of another kind. No
--                                               lock was granted
-- Errors       LAYOUT: the counter holds what this version did not write. None of the locks is taken then.
-- Late         It is never repeated. A late one takes only free locks, for ids that their process sweeps.
-- Needs        Scripting/token.lua, Scripting/layout.lua, Scripting/session.lua, Permits/holders.lua, Permits/handoff.lua
local FIXED = 5
local claim, channels, since, partial, wanted = unpack(ARGV, 1, FIXED)
local n = (#ARGV - FIXED) / 2

-- Returns nil if the lock can be taken now. Otherwise returns the time in ms, or the error.
local function obstacle(lock, queue, id)
  if not kind_of(id) then
    local holder = holder_of(lock)
    local failure = holder and layout_error(holder, lock)
    return failure or (holder and math.max(time_left(lock, holder), 1)) or nil
  end

  local _, held, failure = admits(lock, id)
  if failure then
    return failure
  end
  if held then
    offer_size(lock, id, since)
  end
  if redis.call('EXISTS', queue) == 1 then
    hand_off(lock, queue, KEYS[1], claim, channels)
  end
  local admitted, ends = admits(lock, id)
  if not admitted or redis.call('EXISTS', queue) == 1 then
    return math.max((ends or now()) - now(), 1)
  end
  return nil
end

local busy, ms, queued, free = 0, 0, 0, n
for i = 1, n do
  local why = obstacle(KEYS[1 + i], KEYS[1 + n + i], ARGV[2 * i + 4])
  if type(why) == 'table' then
    return { i, -1, why.err }
  end
  if why then
    if partial == '0' then
      return { i, why, 0, 0, 0 }
    end
    busy, ms, queued, free = i, why, redis.call('EXISTS', KEYS[1 + n + i]), i - 1
    break
  end
end
if free == 0 then
  return { busy, ms, queued, 0, 0 }
end

local token, failure = next_token(KEYS[1])
if failure then
  return failure
end
local count = tokens_from(token, wanted, free)
-- The lock of an orphan is free before its quiet waiters know it, so its new holder needs the mark.
local somebody_waits = redis.call('EXISTS', unpack(KEYS, n + 2, n + 1 + free)) > 0
for i = 1, free do
  local lock, id, ttl = KEYS[1 + i], ARGV[2 * i + 4], ARGV[2 * i + 5]
  if kind_of(id) then
    hold(lock, id, ttl, since)
  else
    local mark = somebody_waits and redis.call('EXISTS', KEYS[1 + n + i]) == 1 and '+' or ''
    redis.call('SET', lock, id .. mark, 'PX', ttl)
  end
end
keep_token(KEYS[1], token + free * count - 1)
return { busy, ms, queued, token, count }
