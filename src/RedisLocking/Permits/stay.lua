-- Keeps places in the queues of reader-writer locks and semaphores. A process must ask if the lock has room for the head of its
-- queue, or if that head is dead.
--
-- KEYS     as in Waiting/places.lua
-- ARGV     as in Waiting/places.lua
-- Returns  as in Waiting/places.lua
-- Late     A late one only keeps the queue of a place that is still there for longer.
-- Needs    Scripting/layout.lua, Waiting/wake.lua, Waiting/alert.lua, Waiting/places.lua, Permits/holders.lua

-- If there are more holders, one that sends no alerts may be among them.
local MOST_HOLDERS = 64

local function all_send_alerts(lock)
  local members = redis.call('ZRANGE', lock, 0, MOST_HOLDERS)
  for _, id in ipairs(members) do
    if kind_of(id) and not sends_alerts(id) then
      return false
    end
  end
  return #members <= MOST_HOLDERS
end

return keep_places(function(i, lock, head, score)
  local own = string.gsub(ARGV[2 + i], '!$', '')
  local id = head or own
  if not kind_of(id) or (head and is_gone(KEYS[1], ARGV[1], head, score)) then
    return nil
  end
  local admitted, ends = admits(lock, id)
  if admitted or not ends or (kind_of(id) == 'u' and not redis.call('ZSCORE', lock, reader_of(id))) then
    return nil
  end
  -- A waiter that leaves hands the lock to those behind it. No message tells a reader that the writer in front of it has died.
  return ends - now(), head and sends_alerts(head) and all_send_alerts(lock) and not (kind_of(own) == 'r' and admits(lock, own))
end)
