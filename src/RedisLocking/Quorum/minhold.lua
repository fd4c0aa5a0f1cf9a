-- Releases leases on one server whose MinHold has not passed: an id without a holder keeps each vote for the rest, and ends by its
-- TTL. That id is the same on all servers, so a caller finds that one holder has the majority.
--
-- Priority StartedWork
-- KEYS[i]  the i-th lock
-- ARGV[i]  the i-th lease id, a space, the id that replaces it, a space, and the rest in ms (at least 1)
-- Returns  one string of signed big-endian numbers of 8 bytes, one for each lock: 1 if the server had the lease, otherwise 0
-- Late     After the first copy, no call under the id of the lease finds it. A late first copy keeps the vote longer by its delay.
local holders = redis.call('MGET', unpack(KEYS))
local replies = {}
for i = 1, #ARGV do
  local id, released, left = string.match(ARGV[i], '^(%S+) (%S+) (%d+)$')
  local is_here = holders[i] == id
  if is_here then
    -- At maxmemory, Redis lets a script add data only after it has written.
    redis.call('DEL', KEYS[i])
    redis.call('SET', KEYS[i], released, 'PX', left)
  end
  replies[i] = string.char(0, 0, 0, 0, 0, 0, 0, is_here and 1 or 0)
end
return table.concat(replies)
