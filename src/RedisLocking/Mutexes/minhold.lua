-- Releases a lease whose MinHold has not passed: an id without a holder keeps the lock for the rest, and ends by its TTL. It stands
-- before leave.lua, which handles all other cases.
--
-- KEYS     as in Mutexes/leave.lua
-- ARGV     as in Mutexes/leave.lua, followed by those of Acquisition/minhold.lua
-- Returns  1 if the lease held the lock, or nothing if the script continues
-- Late     After the first copy, no call under the id of the lease finds it. A late first copy keeps the lock longer by its delay.
-- Needs    Scripting/layout.lua, Waiting/alert.lua, Acquisition/minhold.lua
do
  -- MGET returns nothing for a key of another type.
  local holder = redis.call('MGET', KEYS[1])[1]
  local left = is_held_by(holder, ARGV[1]) and min_hold_left() or 0
  if left > 0 then
    local mark = holder == ARGV[1] and '' or '+'
    -- At maxmemory, Redis lets a script add data only after it has written.
    redis.call('DEL', KEYS[1])
    redis.call('SET', KEYS[1], ARGV[4] .. mark, 'PX', left)
    if mark ~= '' then
      announce_end(KEYS[2], ARGV[3], left)
    end
    return 1
  end
end
