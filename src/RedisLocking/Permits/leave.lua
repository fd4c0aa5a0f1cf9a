-- Removes an id, whatever its state: it leaves the queue, a lease that was granted at the same moment ends, and the next waiters
-- get the lock. An upgrade that was granted becomes its reader again. This is also used to sweep an id that has no holder. The call
-- can be repeated without effect.
--
-- Priority Cleanup
-- KEYS[1]  the lock
-- KEYS[2]  its queue
-- KEYS[3]  the last token
-- ARGV[1]  the lease id
-- ARGV[2]  the TTL of a claim in ms
-- ARGV[3]  the beginning of the names of wake channels
-- Returns  1  the id held the lock
--          0  it did not hold the lock
-- Errors   TRYAGAIN: the slot of the lock moves to another node of a Cluster. The id only left the queue.
-- Late     An id that was given up is never used again, so a late copy ends no lease.
-- Needs    Scripting/refusals.lua, Scripting/layout.lua, Waiting/alert.lua, Permits/holders.lua, Permits/handoff.lua
local lock, queue, id = KEYS[1], KEYS[2], ARGV[1]
leave_queue(queue, ARGV[3], id)
local failure = moving(lock)
if failure then
  return failure
end

spread(lock)
local found, ends = find(lock, id)
-- The upgrade of a reader may have a holder, although the reader's id has none.
found = found == id
if found and kind_of(id) == 'u' then
  redis.call('ZADD', lock, ends, reader_of(id))
  redis.call('ZREM', lock, id)
elseif found then
  drop(lock, id)
end
hand_off(lock, queue, KEYS[3], ARGV[2], ARGV[3])
return found and 1 or 0
