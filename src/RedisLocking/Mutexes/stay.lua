-- Keeps places in the queues of mutexes and elections. A process must ask if the lock is free, or if its holder lacks the mark,
-- because that holder's release would not look for a successor.
--
-- KEYS     as in Waiting/places.lua
-- ARGV     as in Waiting/places.lua
-- Returns  as in Waiting/places.lua
-- Late     A late one only keeps the queue of a place that is still there for longer.
-- Needs    Scripting/session.lua, Waiting/alert.lua, Waiting/places.lua

-- MGET returns nothing for a key of another type.
local holders = redis.call('MGET', unpack(KEYS, 2, #ARGV - 1))

return keep_places(function(i, lock)
  local holder = holders[i]
  if not holder or string.sub(holder, -1) ~= '+' or (find_session(lock, holder) or 1) ~= 1 then
    return nil
  end
  return time_left(lock, holder), sends_alerts(holder)
end)
