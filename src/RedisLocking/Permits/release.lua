-- Ends up to 64 leases, and grants their locks to the next waiters.
--
-- Priority StartedWork
-- KEYS[1]       the last token
-- KEYS[1+i]     the i-th lock
-- KEYS[1+n+i]   its queue, where n is the number of locks
-- ARGV[1]       the TTL of a claim in ms
-- ARGV[2]       the beginning of the names of wake channels
-- ARGV[2+i]     the i-th lease id; for a reader, its upgrade ends too, and for an upgrade its reader
-- Returns       one string of signed big-endian numbers of 8 bytes: one for each lock, or a single one that applies to all
--               2  the lease held the lock, and a waiter has it now
--               1  the lease held the lock
--               0  the lease had ended; nothing was changed, except that the reader of an upgrade is removed
-- Errors        TRYAGAIN: the lock has waiters, and its slot moves to another node of a Cluster, where one call serves one lock. Nothing was changed.
-- Late          A released id is never used again, so a late one ends no other lease.
-- Needs         Scripting/refusals.lua, Permits/holders.lua, Permits/handoff.lua
local n = #ARGV - 2
local alone = redis.call('MGET', unpack(KEYS, 2, n + 1))

-- A lock that is a string has no waiters, so one DEL serves all of them.
local free, others, queues = {}, {}, {}
for i = 1, n do
  if alone[i] == ARGV[2 + i] then
    free[#free + 1] = KEYS[1 + i]
  else
    others[#others + 1] = i
    queues[#queues + 1] = KEYS[1 + n + i]
  end
end
local somebody_waits = #others > 0 and redis.call('EXISTS', unpack(queues)) > 0
local failure = somebody_waits and moving(KEYS[1 + others[1]])
if failure then
  return failure
end

if #free > 0 then
  redis.call('DEL', unpack(free))
end
if #others == 0 then
  return string.char(0, 0, 0, 0, 0, 0, 0, 1)
end

local replies, are_ones = {}, true
for _, i in ipairs(others) do
  local lock, queue = KEYS[1 + i], KEYS[1 + n + i]
  local reply, removed, only_reader = 0, false, false
  if not alone[i] then
    removed, only_reader = remove(lock, ARGV[2 + i])
  end
  if removed then
    local handed = somebody_waits and redis.call('EXISTS', queue) == 1 and next((hand_off(lock, queue, KEYS[1], ARGV[1], ARGV[2])))
    reply = only_reader and 0 or handed and 2 or 1
  end
  are_ones = are_ones and reply == 1
  replies[i] = reply
end

if are_ones then
  return string.char(0, 0, 0, 0, 0, 0, 0, 1)
end
for i = 1, n do
  replies[i] = string.char(0, 0, 0, 0, 0, 0, 0, replies[i] or 1)
end
return table.concat(replies)
