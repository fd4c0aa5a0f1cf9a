-- Ends up to 64 leases. A lock without waiters is deleted. A lock with the mark passes to the next waiter. One MGET and one DEL
-- serve all locks without waiters.
--
-- Priority StartedWork
-- KEYS[1]       the last token
-- KEYS[1+i]     the i-th lock
-- KEYS[1+n+i]   its queue, where n is the number of locks
-- ARGV[1]       the TTL of a claim in ms
-- ARGV[2]       the beginning of the names of wake channels
-- ARGV[2+i]     the i-th lease id
-- Returns       one string of signed big-endian numbers of 8 bytes: one for each lock, or a single one that applies to all
--               2  the lease held the lock, and a waiter has it now
--               1  the lease held the lock, which is free now
--               0  the lease had ended; nothing was changed
-- Errors        TRYAGAIN: the lock has waiters, and its slot moves to another node of a Cluster, where one call serves one lock. Nothing was changed.
-- Late          A released id is never used again, so a late one ends no other lease.
-- Needs         Scripting/refusals.lua, Mutexes/handoff.lua
local n = #ARGV - 2
local locks = {}
for i = 1, n do
  locks[i] = KEYS[1 + i]
end

-- MGET returns nothing for a key of another type.
local holders = redis.call('MGET', unpack(locks))
local free, marked = {}, {}
local replies
for i = 1, n do
  local holder, id = holders[i], ARGV[2 + i]
  if holder == id then
    free[#free + 1] = locks[i]
  else
    replies = replies or {}
    if holder == id .. '+' then
      local failure = moving(locks[i])
      if failure then
        return failure
      end
      if hand_off(locks[i], KEYS[1 + n + i], KEYS[1], ARGV[1], ARGV[2]) then
        replies[i] = 2
      else
        free[#free + 1] = locks[i]
      end
    else
      replies[i] = 0
    end
  end
end

if #free > 0 then
  redis.call('DEL', unpack(free))
end
if not replies then
  return string.char(0, 0, 0, 0, 0, 0, 0, 1)
end
for i = 1, n do
  replies[i] = string.char(0, 0, 0, 0, 0, 0, 0, replies[i] or 1)
end
return table.concat(replies)
