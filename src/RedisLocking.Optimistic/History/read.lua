-- Reads entries as of a revision or a time. As of a time, an entry is absent from its end on, even if it was removed later.
--
-- A repeated or late copy is harmless: it removes only entries that have ended when it runs, as every call does.
--
-- KEYS[1]  any key of the hash slot
-- KEYS[2]  the revision
-- KEYS[i]  the entries of each part
-- ARGV     the call and its parts (see Calls/parts.lua). The arguments of a part are the revision, 1 if it is a time, the
--          number of entries, and the application's key of each
-- Returns  for each part
--          0            the store has no history
--          1, revision  the state at that time is no longer kept. This is the oldest revision at which all of the entries can
--                       be read.
--          2, and for each entry 0, or version, value, create revision and modify revision
-- Errors   LAYOUT, as the answer of a part: a key contains data that this version did not write.
-- Needs    Calls/parts.lua, Calls/record.lua, Transactions/revision.lua, History/keep.lua, Lifetimes/remove.lua, History/states.lua
local function run()
  local last = last_revision(KEYS[2])
  if has_lifetimes then
    remove_ended(KEYS[2], last, 3, false, false)
  end
  local revision, is_time, count = take(), take() == 1, take()
  local floor = has_history and floor_of(KEYS[2])
  if not floor then
    tell(0)
    return false
  end

  -- Forgetting a deleted entry raises the floor (see History/trim.lua). That concerns only reads that find no trace of their entry.
  local forgotten = tonumber(redis.call('HGET', history_of(KEYS[2]), 'forgotten'))
  local oldest, states = forgotten and 0 or floor, {}
  for i = 1, count do
    local since, entry, ends = state_at(KEYS[2], KEYS[own_place(i)], take(), id_after(revision))
    local has_ended = is_time and ends and ends <= revision
    oldest, states[i] = math.max(oldest, since > 0 and since or math.max(floor, forgotten or 0)), not has_ended and entry
  end
  if revision < oldest then
    tell(1)
    tell(oldest)
    return false
  end
  tell(2)
  for i = 1, count do
    tell_state(states[i])
  end
  return false
end

load_history()
return once(KEYS[1], 2, run, function() end)
