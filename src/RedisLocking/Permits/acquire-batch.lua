-- Acquires multiple permits or read locks if all of them have room and no waiters. Otherwise, the script continues with acquire.lua, which
-- is also faster if all locks are free.
--
-- KEYS     as in Permits/acquire.lua
-- ARGV     as in Permits/acquire.lua
-- Returns  as in Permits/acquire.lua, or nothing if the script continues
-- Needs    Scripting/token.lua, Scripting/bytes.lua, Scripting/layout.lua, Scripting/outlast.lua, Permits/holders.lua, Permits/room.lua
local IDS_OFFSET, NO_KEY = 6, -2

-- Returns the state of each lock if there is room for all ids. A lock can occur multiple times.
local function find_room(n)
  local states, sole_holders = {}, nil
  for i = 1, n do
    local lock = KEYS[1 + i]
    local kind, permits = string.match(ARGV[IDS_OFFSET + i], '%d([rs])(%d*)%??$', -7)
    local state = states[lock]
    if not kind then
      return nil
    elseif not state then
      if kind == 'r' then
        sole_holders = sole_holders or redis.call('MGET', unpack(KEYS, 2, n + 1))
        if sole_holders[i] and kind_of(sole_holders[i]) then
          spread(lock)
        end
      end
      local room = count_room(lock, kind, permits, now())
      local capacity = kind == 's' and tonumber(permits) or math.huge
      state = { kind = kind, permits = permits, room = room or capacity, left = not room and NO_KEY }
      states[lock] = state
    end
    if state.room < 1 or state.kind ~= kind or state.permits ~= permits then
      return nil
    end
    state.room = state.room - 1
  end
  return states
end

local function acquire_batch(n, ttl, since)
  local has_holders = redis.call('EXISTS', unpack(KEYS, 2, n + 1)) > 0
  if not has_holders or redis.call('EXISTS', unpack(KEYS, n + 2, 2 * n + 1)) > 0 then
    return nil
  end
  local states = find_room(n)
  local token = states and next_token(KEYS[1])
  if not token then
    return nil
  end

  keep_token(KEYS[1], token + n - 1)
  local ends = string.format('%.0f', now() + ttl)
  for i = 1, n do
    local lock, id = KEYS[1 + i], ARGV[IDS_OFFSET + i]
    local state = states[lock]
    if string.sub(id, -1) == '?' then
      id = string.sub(id, 1, -2)
    end
    if state.left == NO_KEY then
      state.left = hold(lock, id, ttl, since, NO_KEY)
    else
      redis.call('ZADD', lock, ends, id)
      state.left = outlast(lock, ttl, state.left)
    end
  end
  return token
end

local batch_token = #KEYS > 3 and acquire_batch(#ARGV - IDS_OFFSET, ARGV[1], ARGV[5])
if batch_token then
  return as_bytes(batch_token)
end
