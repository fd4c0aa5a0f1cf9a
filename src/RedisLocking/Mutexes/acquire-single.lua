-- Acquires a single free mutex with SET NX PX. This is the most common call, so it uses as few commands as possible. It precedes
-- acquire.lua, which handles all other cases: multiple locks or tokens, IDs that end with their token ('/', 47), counters that are
-- missing or ':expiring' ('g', 103), sessions, other kinds of locks, and errors.
--
-- Lua creates the functions of the following files only if the script gets there.
--
-- KEYS     as in Mutexes/acquire.lua
-- ARGV     as in Mutexes/acquire.lua
-- Returns  as in Mutexes/acquire.lua, or nothing if the script continues. Scripting/bytes.lua explains the format.
if #KEYS == 2 and ARGV[2] == '1' and string.byte(ARGV[3], -1) ~= 47 and string.byte(KEYS[1], -1) ~= 103 then
  local pcall, lock = redis.pcall, KEYS[2]
  local granted = pcall('SET', lock, ARGV[3], 'NX', 'PX', ARGV[1])
  if granted and granted.ok then
    local last, time = tonumber(pcall('GET', KEYS[1]) or 0), pcall('TIME')
    if last and last > 0 and last <= 9007199254740990 and last % 1 == 0 and not time.err then
      local token = math.max(last + 1, time[1] * 1000000 + time[2])
      if pcall('SET', KEYS[1], string.format('%.0f', token)).ok then
        return struct.pack('>i4I4', math.floor(token / 4294967296), token % 4294967296)
      end
    end
    -- Without a token there is no grant. acquire.lua then begins a counter, or reports the error.
    redis.call('DEL', lock)
  elseif not granted then
    local holder = pcall('GET', lock)
    if type(holder) == 'string' and string.find(holder, '^v1/.*/%d+%+?$') then
      local left = redis.call('PTTL', lock)
      if left > 0 then
        return struct.pack('>i4I4', math.floor(-left / 4294967296), -left % 4294967296)
      end
    end
  end
end
