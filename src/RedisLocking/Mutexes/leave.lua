-- Removes an id, whatever its state: it leaves the queue, and if it was granted the lock at the same moment, the lock passes on.
-- This is also used to sweep an id that has no holder. The call can be repeated without effect.
--
-- Priority Cleanup
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the lease id
-- ARGV[2]  the TTL of a claim in ms
-- ARGV[3]  the beginning of the names of wake channels
-- Returns  1  the id held the lock, which now is free or has passed to the next waiter
--          0  it did not hold the lock
-- Errors   TRYAGAIN: the id holds the lock, and the slot of the lock moves to another node of a Cluster. The id only left the queue.
-- Late     An id that was given up is never used again, so a late copy ends no lease.
-- Needs    Scripting/refusals.lua, Scripting/layout.lua, Waiting/alert.lua, Mutexes/handoff.lua
local lock, queue, id = KEYS[1], KEYS[2], ARGV[1]
leave_queue(queue, ARGV[3], id)
-- MGET returns nothing for a key of another type.
if not is_held_by(redis.call('MGET', lock)[1], id) then
  return 0
end

local failure = moving(lock)
if failure then
  return failure
end
if not hand_off(lock, queue, KEYS[3], ARGV[2], ARGV[3]) then
  redis.call('DEL', lock)
end
return 1
