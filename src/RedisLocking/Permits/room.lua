-- The admission rule of the fast paths, for a lock that isn't a string. Permits/holders.lua describes the layout and has the complete rule.
-- The fast paths must produce the same replies and keys as acquire.lua, which FastPathTests verifies.
--
-- KEYS     none
-- ARGV     none
-- Returns  count_room(lock, kind, permits, now)
--                     how many more holders of this kind the lock admits, or nil if it doesn't exist. The result is at most 0 if
--                     acquire.lua must decide: for an expired holder, another number of permits, or another lock type.
local function count_room(lock, kind, permits, now)
  -- Each member is followed by its score. The first four members of a semaphore often include its size, which saves two commands.
  local head = redis.pcall('ZRANGE', lock, '0', kind == 's' and '3' or '0', 'WITHSCORES')
  if head.err then
    return 0
  elseif not head[1] then
    return nil
  elseif head[2] == 'inf' or tonumber(head[2]) <= now then
    return 0
  elseif kind == 'r' then
    return string.find(head[1], '^%dr', -2) and math.huge or 0
  elseif kind ~= 's' or not string.find(head[1], '%ds%d+$', -6) then
    return 0
  end

  local size, members = head[#head - 1], #head / 2
  if head[#head] ~= 'inf' then
    size, members = redis.call('ZREVRANGE', lock, '0', '0')[1], redis.call('ZCARD', lock)
  end
  return string.match(size, '^size/(%d+)/') == permits and permits - (members - 1) or 0
end
