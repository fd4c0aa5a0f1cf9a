-- Alerts: a waiter behind the head of a queue must notice a claim that runs out, although it is quiet for seconds. So a hand-off
-- tells it to look again. The first two releases send no alerts, and ignore them.
--
-- A quarter on top of the score of a place asks for one alert. See Waiting/places.lua.
--
-- KEYS     of the calling script: the queue
-- ARGV     of the calling script: channels, the beginning of the names of wake channels
-- Returns  sends_alerts(id)              whether the process of this lease does. The random part of its id then begins with 'o'. False
--                                        for a detached lease, because any process may release it.
--          alert(queue, channels, all)   alerts those of the first 16 places that have asked for it. With all, also the others.
--          leave_queue(queue, channels, id)
--                                        removes a place. The one that becomes the 16th gets its alert, because it may have missed one.
--          announce_end(queue, channels, left)
--                                        tells the first 16 places to ask in so many ms, because no hand-off will wake them. The first
--                                        two releases ask four times a second, and need no message.
-- Needs    Scripting/refusals.lua, Waiting/wake.lua
local WANTS_ALERT = 0.25

local function sends_alerts(id)
  return string.find(id, '/o[^/]*/[^/]+$') ~= nil
end

local function alert(queue, channels, all, first)
  -- No failure here may fail a call that has already changed the lock.
  local places = redis.pcall('ZREVRANGE', queue, -16, -(first or 1), 'WITHSCORES')
  for i = #places - 1, 1, -2 do
    local id, score = places[i], tonumber(places[i + 1])
    local has_asked = score % 0.5 == WANTS_ALERT
    if has_asked then
      redis.pcall('ZADD', queue, score - WANTS_ALERT, id)
    end
    if (has_asked or all) and sends_alerts(id) then
      redis.pcall('PUBLISH', wake_channel(channels, id), 'alert ' .. id)
    end
  end
end

local function leave_queue(queue, channels, id)
  local removed = redis.pcall('ZREM', queue, id)
  if is_denied(removed) then
    redis.call('ZREM', queue, id)
  elseif removed == 1 then
    alert(queue, channels, false, 16)
  end
end

local function announce_end(queue, channels, left)
  -- No failure here may fail a call that has already changed the lock.
  local places = redis.pcall('ZREVRANGE', queue, -16, -1)
  for i = #places, 1, -1 do
    local id = places[i]
    if sends_alerts(id) then
      -- A key still exists in the millisecond in which it expires.
      redis.pcall('PUBLISH', wake_channel(channels, id), 'ends ' .. (left + 1) .. ' ' .. id)
    end
  end
end
