-- Acquires locks that all have room and no waiters, with as few commands as possible. Otherwise, the script continues with acquire.lua.
-- That file also handles upgrades, expired holders, a changed number of permits, a missing or expiring counter, a denied TIME command,
-- and batches that contain only free locks. Both files must produce the same replies and the same keys, which FastPathTests verifies.
--
-- This file doesn't call Permits/holders.lua, which describes the layout, because Lua creates the functions of a file on every call.
--
-- KEYS     as in Permits/acquire.lua
-- ARGV     as in Permits/acquire.lua
-- Returns  as in Permits/acquire.lua, or nothing if the script continues. Scripting/bytes.lua explains the format.
local function acquire_fast()
  local call, pcall = redis.call, redis.pcall
  local FIXED, NO_KEY, MAX_TOKEN = 6, -2, 9007199254740990
  local n, ttl = #ARGV - FIXED, ARGV[1]

  local is_free, is_shared
  if n == 1 then
    -- The queue is counted twice, so 1 means that only the lock exists.
    local existing = call('EXISTS', KEYS[2], KEYS[3], KEYS[3])
    is_free, is_shared = existing == 0, existing == 1
  else
    is_shared = call('EXISTS', unpack(KEYS, 2, n + 1)) > 0 and call('EXISTS', unpack(KEYS, n + 2, 2 * n + 1)) == 0
  end
  if not (is_free or is_shared) or string.sub(KEYS[1], -9) == ':expiring' then
    return nil
  end

  local last, time = tonumber(pcall('GET', KEYS[1]) or 0), pcall('TIME')
  local is_counter_valid = last and last > 0 and last <= MAX_TOKEN and last % 1 == 0
  if not is_counter_valid or time.err then
    return nil
  end
  local now_us = time[1] * 1000000 + time[2]
  local now, token = math.floor(now_us / 1000), math.max(last + 1, now_us)
  local last_token = string.format('%.0f', token + n - 1)

  if is_free then
    local id, kind, permits = string.match(ARGV[FIXED + 1], '^(.*%d([rws])(%d*))%??$')
    if not id then
      return nil
    end
    call('SET', KEYS[1], last_token)
    if kind == 's' then
      call('ZADD', KEYS[2], now + ttl, id, 'inf', 'size/' .. permits .. '/' .. ARGV[5])
      call('PEXPIRE', KEYS[2], ttl)
    else
      call('SET', KEYS[2], id, 'PX', ttl)
    end
    return token
  end

  -- Returns how many more holders the set admits, and whether it's empty. Returns 0 if acquire.lua must decide.
  local function count_room(lock, kind, permits)
    -- The first four members, each followed by its score. For most semaphores, they include the size, which saves two commands.
    local head = pcall('ZRANGE', lock, '0', kind == 's' and '3' or '0', 'WITHSCORES')
    if head.err then
      return 0
    elseif not head[1] then
      return kind == 'r' and n or kind == 's' and tonumber(permits) or 1, true
    elseif head[2] == 'inf' or tonumber(head[2]) <= now then
      return 0
    elseif kind == 'r' then
      return string.find(head[1], '^%dr', -2) and n or 0
    elseif kind == 'w' or not string.find(head[1], '%ds%d+$', -6) then
      return 0
    end

    local size, members = head[#head - 1], #head / 2
    if head[#head] ~= 'inf' then
      size, members = call('ZREVRANGE', lock, '0', '0')[1], call('ZCARD', lock)
    end
    return string.match(size, '^size/(%d+)/%d+$') == permits and permits - (members - 1) or 0
  end

  -- Converts a reader that is stored as a string to a set. Returns false if the string is anything else.
  local function convert_reader(lock, holder)
    local left = string.find(holder, '^%dr', -2) and call('PTTL', lock)
    if not left or left <= 0 then
      return false
    end
    call('DEL', lock)
    call('ZADD', lock, now + left, holder)
    call('PEXPIRE', lock, left)
    return true
  end

  -- Returns the state of each lock if there is room for all ids. A lock can occur multiple times.
  local function find_room()
    local states, strings = {}, nil
    for i = 1, n do
      local lock = KEYS[1 + i]
      local kind, permits = string.match(ARGV[FIXED + i], '%d([rws])(%d*)%??$', -7)
      local state = states[lock]
      if not kind then
        return nil
      elseif not state then
        strings = strings or kind ~= 's' and call('MGET', unpack(KEYS, 2, n + 1))
        if strings and strings[i] and not (kind == 'r' and convert_reader(lock, strings[i])) then
          return nil
        end
        local room, is_empty = count_room(lock, kind, permits)
        state = { kind = kind, permits = permits, room = room, left = is_empty and NO_KEY }
        states[lock] = state
      end
      if state.room < 1 or state.kind ~= kind or state.permits ~= permits then
        return nil
      end
      state.room = state.room - 1
    end
    return states
  end

  local function add_holders(states)
    local ttl_ms = tonumber(ttl)
    local ends = string.format('%.0f', now + ttl_ms)
    for i = 1, n do
      local lock, id = KEYS[1 + i], ARGV[FIXED + i]
      local state = states[lock]
      if string.sub(id, -1) == '?' then
        id = string.sub(id, 1, -2)
      end
      if state.kind == 's' and state.left == NO_KEY then
        call('ZADD', lock, ends, id, 'inf', 'size/' .. state.permits .. '/' .. ARGV[5])
      else
        call('ZADD', lock, ends, id)
      end
      if (state.left or call('PTTL', lock)) < ttl_ms then
        call('PEXPIRE', lock, ttl)
      end
      state.left = ttl_ms
    end
  end

  local states = find_room()
  if not states then
    return nil
  end
  call('SET', KEYS[1], last_token)
  add_holders(states)
  return token
end

local fast_token = acquire_fast()
if fast_token then
  return struct.pack('>i4I4', math.floor(fast_token / 4294967296), fast_token % 4294967296)
end
