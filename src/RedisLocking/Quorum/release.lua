-- Ends leases on one server, and tells waiting processes that the locks may be free. The first one with a majority then gets the
-- lock.
--
-- Priority StartedWork
-- KEYS[i]    the i-th lock
-- KEYS[n+i]  marks that a process waits for it, where n is the number of locks
-- ARGV[1]    the channel for messages about freed locks
-- ARGV[1+i]  the i-th lease id
-- Returns    one string of signed big-endian numbers of 8 bytes, one for each lock:
--            2  the server had the lease, and a process waits
--            1  the server had the lease
--            0  the lease had ended; nothing was changed
-- Late       Each attempt has its own id, so a late one takes no vote from a later attempt.
local n = #ARGV - 1
local holders = redis.call('MGET', unpack(KEYS, 1, n))
local free, replies = {}, {}
for i = 1, n do
  local reply = 0
  if holders[i] == ARGV[1 + i] then
    free[#free + 1] = KEYS[i]
    reply = 1
    if redis.call('EXISTS', KEYS[n + i]) == 1 then
      redis.pcall('PUBLISH', ARGV[1], KEYS[i])
      reply = 2
    end
  end
  replies[i] = string.char(0, 0, 0, 0, 0, 0, 0, reply)
end
if #free > 0 then
  redis.call('DEL', unpack(free))
end
return table.concat(replies)
