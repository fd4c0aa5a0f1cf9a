-- Ends a single lease whose lock has no waiters: that of a reader or writer that stands alone, or a permit. It stands before release.lua,
-- which handles all other cases.
--
-- KEYS     as in Permits/release.lua
-- ARGV     as in Permits/release.lua
-- Returns  as in Permits/release.lua, or nothing if the script continues
if #ARGV == 3 then
  local call, lock, id = redis.call, KEYS[2], ARGV[3]
  if not string.find(id, 's%d+$', -12) then
    if call('MGET', lock)[1] == id then
      call('DEL', lock)
      return string.char(0, 0, 0, 0, 0, 0, 0, 1)
    end
  elseif call('EXISTS', KEYS[3]) == 0 and redis.pcall('ZREM', lock, id) == 1 then
    -- The last member is the number of permits.
    if call('ZCARD', lock) == 1 then
      call('DEL', lock)
    end
    return string.char(0, 0, 0, 0, 0, 0, 0, 1)
  end
end
