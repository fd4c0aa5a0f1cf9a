-- Renews up to 256 leases. A lease that was removed is never added again.
--
-- Priority StartedWork
-- KEYS[i]    the i-th lock
-- ARGV[1]    the TTL in ms
-- ARGV[1+i]  the i-th lease id; for a reader, its upgrade is renewed while its process has not learned of the grant. If the TTLs
--            differ, that of each lease follows the ids.
-- Returns    one string of signed big-endian numbers of 8 bytes: one for each lock, or a single one that applies to all
--            1  renewed
--            0  the lease has ended
-- Late       A late or repeated one never shortens a TTL.
-- Needs      Scripting/outlast.lua, Permits/holders.lua
local alone = redis.call('MGET', unpack(KEYS))
local replies, are_ones = {}, true
for i = 1, #KEYS do
  local lock, id, ttl = KEYS[i], ARGV[1 + i], ARGV[1 + #KEYS + i] or ARGV[1]
  local found = alone[i] == id
  if found then
    outlast(lock, ttl)
  elseif not alone[i] then
    local ends
    found, ends = find(lock, id)
    if found then
      prolong(lock, found, ttl, ends)
    end
  end
  are_ones = are_ones and found
  replies[i] = string.char(0, 0, 0, 0, 0, 0, 0, found and 1 or 0)
end
return are_ones and replies[1] or table.concat(replies)
