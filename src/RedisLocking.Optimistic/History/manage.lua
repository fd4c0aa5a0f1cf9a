-- Switches the history of a store on or off, removes old states, or returns the last revision.
--
-- A repeated or late copy of a call that may write is not executed, also if the call was refused (see Calls/record.lua).
--
-- KEYS[1]  the lane of the call (see Calls/record.lua), or any key of the hash slot if the number of the call is 0
-- KEYS[2]  the revision
-- ARGV     the call and its parts (see Calls/parts.lua). The arguments of a part are one of
--          'on' versions age deleted partition   switches it on, or changes the limits of History/keep.lua
--          'off'               switches it off and removes all states
--          'compact' revision  removes what is needed only to read earlier revisions
--          'last'              returns the last revision
-- Returns  for each part the last revision, or
--          0  the store has no history
--          1  done
--          2  there is more to remove; ask again
-- Errors   LAYOUT, as the answer of a part: the revision is not one.
--          STALE: see Calls/record.lua. Nothing was changed.
-- Needs    Calls/parts.lua, Calls/record.lua, Transactions/revision.lua, History/keep.lua, History/trim.lua, Lifetimes/remove.lua
--
-- A server without free memory refuses SET and HSET, unless the script has removed something before. So removing comes first.
local MAX_REMOVED = 200

-- Returns whether all of it is removed.
local function remove_all()
  if drop_oldest(KEYS[2], 9007199254740991, MAX_REMOVED, 1) == MAX_REMOVED then
    return false
  end
  redis.call('UNLINK', changes_of(KEYS[2]), history_of(KEYS[2]), trimmed_of(KEYS[2]))
  return true
end

local function switch_on(last, versions, age, deleted, partition)
  -- Without a floor, somebody has deleted the states.
  if not has_history or not floor_of(KEYS[2]) then
    -- What is there was not kept by all writers.
    if not remove_all() then
      return 2
    end
    local first = next_revision(last)
    redis.call('HSET', history_of(KEYS[2]), 'floor', string.format('%.0f', first), 'dropped', id_after(first))
    has_history = true
    store_revision(KEYS[2], first)
  end
  redis.call('HSET', history_of(KEYS[2]), 'versions', string.format('%.0f', versions), 'age', string.format('%.0f', age),
    'deleted', string.format('%.0f', deleted), 'partition', partition)
  return 1
end

local function switch_off(last)
  if not remove_all() then
    return 2
  end
  if has_history then
    has_history = false
    store_revision(KEYS[2], last)
  end
  return 1
end

-- Also returns whether it changed something.
local function compact(revision)
  local floor = has_history and floor_of(KEYS[2])
  if not floor then
    return 0, false
  end
  local dropped = drop_oldest(KEYS[2], revision, MAX_REMOVED, 1)
  if floor < revision then
    redis.call('HSET', history_of(KEYS[2]), 'floor', string.format('%.0f', revision))
  end
  return dropped == MAX_REMOVED and 2 or 1, floor < revision or dropped > 0
end

local function run()
  local last = last_revision(KEYS[2])
  if has_lifetimes then
    last = remove_ended(KEYS[2], last, 3, true, false)
  end
  local what = take()
  if what == 'last' then
    tell(has_history and floor_of(KEYS[2]) and last or 0)
    return false
  elseif what == 'compact' then
    local outcome, changed = compact(math.min(take(), last))
    tell(outcome)
    return changed
  end
  tell(what == 'on' and switch_on(last, take(), take(), take(), take()) or switch_off(last))
  return true
end

load_trimming()
return once(KEYS[1], 2, run, function() end)
