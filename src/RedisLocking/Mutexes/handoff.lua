-- The hand-off: gives a free lock to the head of its queue.
--
-- The queue is a sorted set of lease ids, one for each waiting process. The whole part of the score is the order of arrival. A
-- half is added if the process was subscribed to its wake channel when it last asked. If it was subscribed then and is not now,
-- the process has died, and its place is dropped at once. If it was not subscribed (its subscriber may be on a replica or on
-- another node), it still gets the lock, and finds the grant when it asks again. The place of an ended session is dropped too.
-- In a Cluster no place is dropped for its subscription, see Waiting/wake.lua.
--
-- The grant lasts only for the TTL of a claim. The new holder extends it, or the next ask after its end passes the lock on.
-- The next waiters get an alert, so that they ask by then.
--
-- KEYS     of the calling script: lock, queue and counter
-- ARGV     of the calling script: claim (in ms), and channels, the beginning of the names of wake channels
-- Returns  hand_off(lock, queue, counter, claim, channels)
--          the id that now has the lock, and its token. Nil if there is no waiter, if 64 places were dropped, or if there is no token,
--          as in a hold-off. The lock is then free, and the waiters are told to ask.
-- Needs    Scripting/token.lua, Scripting/refusals.lua, Scripting/session.lua, Waiting/wake.lua, Waiting/alert.lua
local MOST_DEAD_PLACES = 64

local function hand_off(lock, queue, counter, claim, channels)
  -- Read the counter first, so that an unusable counter costs no process its place.
  local token, failure = next_token(counter)
  if failure then
    announce_end(queue, channels, 0)
    return nil
  end

  for _ = 1, MOST_DEAD_PLACES do
    -- If the queue's key has another type, it has no head. This must not fail a call that also serves other locks.
    local head = redis.pcall('ZPOPMIN', queue)
    if is_denied(head) then
      redis.call('ZPOPMIN', queue)
    end
    local id = head[1]
    if not id then
      return nil
    end

    if not is_gone(counter, channels, id, head[2]) and not is_stranded(lock, id) and not is_orphan(lock, id) then
      local mark = redis.call('EXISTS', queue) == 1 and '+' or ''
      redis.call('SET', lock, id .. mark, 'PX', claim)
      keep_token(counter, token)
      tell(channels, id, token, claim, lock)
      if mark ~= '' then
        alert(queue, channels)
      end
      return id, token
    end
  end
  alert(queue, channels, true)
  return nil
end
