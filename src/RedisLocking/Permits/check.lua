-- Reads the remaining TTL of a lease. Changes nothing.
--
-- KEYS[1]  the lock
-- ARGV[1]  the lease id
-- Returns  the remaining TTL in ms
--          -1  the lease has ended
-- Needs    Permits/holders.lua
local lock, id = KEYS[1], ARGV[1]
local only = stands_alone(lock)
if only then
  return only == id and left_alone(lock) or -1
end
local found, ends = find(lock, id)
if not found or ends <= now() then
  return -1
end
return ends - now()
