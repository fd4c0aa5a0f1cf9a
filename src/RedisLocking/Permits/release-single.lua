-- Releases a single lease whose lock has no waiters. In all other cases, the script continues with release.lua.
--
-- KEYS     as in Permits/release.lua
-- ARGV     as in Permits/release.lua
-- Returns  as in Permits/release.lua, or nothing if the script continues
if #ARGV == 3 then
  local call, lock, id = redis.call, KEYS[2], ARGV[3]
  if not string.find(id, 's%d+$', -12) then
    local alone = call('MGET', lock)[1]
    if alone == id then
      call('DEL', lock)
      return string.char(0, 0, 0, 0, 0, 0, 0, 1)
    elseif not alone and call('EXISTS', KEYS[3]) == 0 and redis.pcall('ZREM', lock, id) == 1 then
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
