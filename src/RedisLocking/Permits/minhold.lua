-- Releases a lease whose MinHold has not passed: an id without a holder takes its place among the holders for the rest. It stands
-- before leave.lua, which handles all other cases.
--
-- KEYS     as in Permits/leave.lua
-- ARGV     as in Permits/leave.lua, followed by those of Acquisition/minhold.lua
-- Returns  1 if the lease held the lock, or nothing if the script continues
-- Late     After the first copy, no call under the id of the lease finds it. A late first copy keeps the lock longer by its delay.
-- Needs    Waiting/alert.lua, Acquisition/minhold.lua, Permits/holders.lua
do
  local lock = KEYS[1]
  spread(lock)
  local left = find(lock, ARGV[1]) == ARGV[1] and min_hold_left() or 0
  if left > 0 then
    -- At maxmemory, Redis lets a script add data only after it has written.
    local ends = now() + left
    redis.call('ZREM', lock, ARGV[1])
    redis.call('ZADD', lock, ends, ARGV[4])

    -- No release will delete the set, so it must expire with its last holder. A semaphore's number of permits stands behind that.
    local last = redis.call('ZREVRANGE', lock, 0, 1, 'WITHSCORES')
    redis.call('PEXPIRE', lock, (kind_of(last[1]) and last[2] or last[4]) - now())
    announce_end(KEYS[2], ARGV[3], left)
    return 1
  end
end
