-- The hand-off: grants a lock to the head of its queue as long as there is room: several readers, one writer, or the remaining
-- permits. Later callers wait behind them, so neither readers nor writers starve.
--
-- The queue is a sorted set of lease ids, one for each place. The whole part of the score is the order of arrival, from
-- 2. A caller that has missed its turn has 1. An upgrade has 0 and comes before all others, because none of them can get the lock
-- before its reader leaves.
--
-- A half is added if the process was subscribed to its wake channel when it last asked. If it was subscribed then and is not now, the
-- process has died, and its place is dropped even if there is no room, because a dead writer must not block readers. An upgrade
-- whose reader has ended is dropped too. If a process was not subscribed, it still gets the lock, and finds the grant when it
-- asks again. In a Cluster no place is dropped for its subscription, see Waiting/wake.lua.
--
-- A grant lasts only for the TTL of a claim. The new holder extends it, or it ends. The next waiters get an alert, so
-- that they ask by then.
--
-- KEYS     of the calling script: lock, queue and counter
-- ARGV     of the calling script: claim (in ms), and channels, the beginning of the names of wake channels
-- Returns  hand_off(lock, queue, counter, claim, channels)
--                     a table with the token of each id that was granted the lock. It stops after 256 places, and the next asks
--                     continue. If there is room but no token, as in a hold-off, the error follows, and the waiters are told to ask.
--          join(queue, id, place, channels, ttl)
--                     gives the id its place, or the last place if place is nil. Returns whether the process is subscribed.
--          is_refused(lock, queue, id, channels)
--                     whether waiting is useless: for an upgrade whose reader has ended, or while another upgrade waits, because
--                     each of the two would wait for the other's reader
-- Needs    Scripting/token.lua, Scripting/refusals.lua, Scripting/layout.lua, Waiting/wake.lua, Waiting/alert.lua, Permits/holders.lua
local MOST_PLACES = 256

local function hand_off(lock, queue, counter, claim, channels)
  local granted = {}
  for _ = 1, MOST_PLACES do
    -- If the queue's key has another type, it has no head. This must not fail a call that also serves other locks.
    local head = redis.pcall('ZRANGE', queue, 0, 0, 'WITHSCORES')
    if is_denied(head) then
      redis.call('ZRANGE', queue, 0, 0, 'WITHSCORES')
    end
    local id = head[1]
    if not id then
      return granted
    end

    local is_dead = is_gone(counter, channels, id, head[2])
    if is_dead or (kind_of(id) == 'u' and not redis.call('ZSCORE', lock, reader_of(id))) then
      redis.call('ZREM', queue, id)
    else
      -- Read the counter first, so that an unusable counter costs no caller its place.
      local token, failure = next_token(counter)
      if not admits(lock, id) then
        break
      elseif failure then
        announce_end(queue, channels, 0)
        return granted, failure
      end
      redis.call('ZREM', queue, id)
      hold(lock, id, claim, 0)
      keep_token(counter, token)
      tell(channels, id, token, claim, lock)
      granted[id] = token
    end
  end
  if next(granted) then
    alert(queue, channels)
  end
  return granted
end

local function join(queue, id, place, channels, ttl)
  if not place and kind_of(id) == 'u' then
    place = 0
  elseif not place then
    local last = redis.call('ZREVRANGE', queue, 0, 0, 'WITHSCORES')
    place = math.max(math.floor(tonumber(last[2] or '0')), 1) + 1
  end
  local heard = is_heard(channels, id)
  redis.call('ZADD', queue, place + (heard and 0.5 or 0), id)
  redis.call('PEXPIRE', queue, ttl)
  return heard
end

local function is_refused(lock, queue, id, channels)
  if kind_of(id) ~= 'u' then
    return false
  end
  local head = redis.call('ZRANGE', queue, 0, 0, 'WITHSCORES')
  local other_waits = head[1] and head[1] ~= id and kind_of(head[1]) == 'u'
    and (tonumber(head[2]) % 1 < 0.5 or is_heard(channels, head[1]))
  return other_waits or not redis.call('ZSCORE', lock, reader_of(id))
end
