-- Lists changes in the order of their revisions. The changes of one transaction have one revision.
--
-- A repeated or late copy is harmless: it removes only entries that have ended when it runs, as every call does.
--
-- KEYS[1]  any key of the hash slot
-- KEYS[2]  the revision
-- ARGV     the call and its parts (see Calls/parts.lua). The arguments of a part are
--          the id of the last change that the caller has, or a revision and a dot if it has all changes of that revision
--          the last revision to list
--          how many changes to read, and the number of bytes after which the page ends early
--          the prefix of all keys in Redis, and the partition, or '' without one
--          1 if the id is that of a change, which the history must have
--          1 if a watch reads, which need not see the end of a lease at once
-- Returns  for each part
--          0            the store has no history
--          1, revision  changes after the given one are no longer kept. Those after this revision are.
--          2, 1 if there are more, the milliseconds until the next entry ends at a time, or 0, the number of changes, and for
--          each of them its id, its key, and 0 if it deleted the entry, or else version, value, create revision and modify
--          revision
--          3, revision  the history does not have the change with the id. Those after this revision are kept.
-- Errors   LAYOUT, as the answer of a part: a key contains data that this version did not write.
-- Needs    Calls/parts.lua, Calls/record.lua, Transactions/revision.lua, Transactions/index.lua, History/keep.lua, Lifetimes/find.lua,
--          Lifetimes/remove.lua, History/states.lua
local function run()
  local after, to, limit, bytes, prefix, partition = take(), take(), take(), take(), take(), take()
  local is_change, is_watch = take() == 1, take() == 1
  local last, nothing_left = last_revision(KEYS[2]), true
  if has_lifetimes then
    last, nothing_left = remove_ended(KEYS[2], last, 3, not is_watch or is_check_due(KEYS[2]), false)
  end
  local floor = has_history and floor_of(KEYS[2])
  if not floor then
    tell(0)
    return false
  end
  local dropped = redis.call('HGET', history_of(KEYS[2]), 'dropped')
  local is_lost = is_change and is_before(dropped, after) and not has_change(KEYS[2], after)
  if is_lost or is_before(after, dropped) then
    tell(is_lost and 3 or 1)
    tell(math.max(floor, tonumber(string.match(dropped, '^%d+'))))
    return false
  end

  local changes, found = redis.call('XRANGE', changes_of(KEYS[2]), start_after(after), string.format('%.0f', to), 'COUNT', limit + 1), {}
  for i = 1, math.min(#changes, limit) do
    local id, name = changes[i][1], changes[i][2][1]
    local _, entry = state_at(KEYS[2], key_of(name, prefix, partition), name, id)
    found[i] = { id = id, name = name, entry = entry }
    bytes = bytes - (entry and #entry[2] or 0)
    if bytes <= 0 then
      break
    end
  end

  tell(2)
  tell((#changes > #found or not nothing_left and last < to) and 1 or 0)
  tell(has_lifetimes and next_end(KEYS[2]) or 0)
  tell(#found)
  for _, change in ipairs(found) do
    tell(change.id)
    tell(change.name)
    tell_state(change.entry)
  end
  return false
end

load_history()
return once(KEYS[1], 2, run, function() end)
