-- Releases one mutex: it deletes the lock's key if that key still contains the caller's lease ID.
--
-- This is the fast path for the most common call. Mutexes/release.lua is appended to this file, and runs if this file doesn't return. It
-- handles multiple locks, a lease that no longer holds the lock, and a lock with waiters, whose value has a '+' after the lease ID.
--
-- KEYS[2]  the lock. Only Mutexes/release.lua uses the other keys
-- ARGV[3]  the lease ID. Only Mutexes/release.lua uses the other arguments, and each additional lock adds one
-- Returns  the number 1 as 8 bytes (see Scripting/bytes.lua), which indicates that the lock was released
if #ARGV == 3 and redis.pcall('GET', KEYS[2]) == ARGV[3] then
  redis.call('DEL', KEYS[2])
  return string.char(0, 0, 0, 0, 0, 0, 0, 1)
end
