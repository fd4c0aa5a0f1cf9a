-- Keeps up to 256 places of one process in their queues, with three commands for a place at the head. It grants nothing and adds no
-- place. If anything else must be done, the process asks.
--
-- The head gets the message of its grant from every release. A place behind it asks for an alert, if it can get one.
--
-- KEYS[1]      the last token; only its name is used
-- KEYS[1+i]    the i-th lock
-- KEYS[1+n+i]  its queue, where n is the number of locks
-- ARGV[1]      the beginning of the names of wake channels
-- ARGV[2]      how long a queue outlives this call, in ms
-- ARGV[2+i]    the i-th lease id, followed by '!' to publish an echo on the wake channel
-- Returns      keep_places(obstacle): one string of signed big-endian numbers of 8 bytes, one for each place
--              0    the process must ask
--              > 0  it waits on: 4 * ms + 2 * told + heard. ms is the remaining TTL of the first lease that must end. told is 1 if a
--                   message will tell of the next hand-off. heard is 1 if the process is subscribed.
--              obstacle(i, lock, head, score) gets the head of the queue if that is another place. It returns these ms, negative if
--              there is no end, and whether the next hand-off sends alerts. It returns nothing if an ask would change the lock.
-- Needs        Scripting/bytes.lua, Waiting/wake.lua, Waiting/alert.lua
local NO_END = 268435455

local function keep_place(obstacle, i, lock, queue, id, heard)
  -- If the queue's key has another type, it has no head. This must not fail a call that also serves other locks.
  local head = redis.pcall('ZREVRANGE', queue, -1, -1, 'WITHSCORES')
  local is_head = head[1] == id
  local score = head[1] and tonumber(is_head and head[2] or redis.call('ZSCORE', queue, id))
  if not score then
    return 0
  end
  local left, alerts = obstacle(i, lock, not is_head and head[1], head[2])
  if not left then
    return 0
  end

  -- An unheard place can't receive an alert, except in a Cluster, where its process might be subscribed on another node.
  local wants_alert = not is_head and alerts and (heard or string.find(KEYS[1], '{', 1, true))
  local new_score = math.floor(score) + (heard and 0.5 or 0) + (wants_alert and WANTS_ALERT or 0)
  if new_score ~= score then
    redis.call('ZADD', queue, new_score, id)
  end
  redis.call('PEXPIRE', queue, ARGV[2])
  return 4 * (left < 0 and NO_END or math.min(math.max(left, 1), NO_END)) + ((is_head or wants_alert) and 2 or 0) + (heard and 1 or 0)
end

local function keep_places(obstacle)
  local n, channels = #ARGV - 2, ARGV[1]
  local heard = is_heard(channels, ARGV[3])
  local replies = {}
  for i = 1, n do
    local id = ARGV[2 + i]
    if string.sub(id, -1) == '!' then
      id = string.sub(id, 1, -2)
      redis.pcall('PUBLISH', wake_channel(channels, id), 'echo')
    end
    replies[i] = as_bytes(keep_place(obstacle, i, KEYS[1 + i], KEYS[1 + n + i], id, heard))
  end
  return table.concat(replies)
end
