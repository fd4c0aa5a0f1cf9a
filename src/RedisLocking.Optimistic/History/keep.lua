-- The history of a store, or of a hash slot in a Cluster. Before a transaction changes an entry, it keeps the entry's state.
-- So the state as of a revision is the one that was kept by the first later change, or else the present one. An entry that was
-- written before the history began needs nothing.
--
-- A change has an id: the revision, '-', and its number in the transaction. The history is in these keys beside the revision:
--   changes  a stream with the ids. The field is the application's key, and its value the state before the change:
--            'version create-revision modify-revision' and, after a line feed, the value. Without an entry, the revision of the
--            change before. If the change removes an entry whose time is over, a second field, 'ended', has that time.
--   of key   for each entry, a list of the ids of its changes
--   history  a hash with these fields:
--            versions  how many earlier states of each entry are kept, or 0
--            age       how long they are kept, in microseconds, or 0
--            deleted   how long the states of an entry are kept after its deletion, in microseconds, or 0. With it, partition is
--                      that of the store, and swept the last change that was looked at for this.
--            floor     the oldest revision at which all entries can be read
--            forgotten the last deletion of an entry whose states were all removed, if there was one
--            dropped   the greatest id that was removed, or the end of the revision at which the history began
--            first, cut  after a removal, the oldest id that was left, and what cut_of returned then
--   trimmed  see History/trim.lua
--
-- KEYS     of the calling script: the entries and the revision, whose names the functions get
-- ARGV     none
-- Returns  load_history()                                        makes the other functions, and those of the index
--          changes_of(revision_key), history_of(revision_key), ids_of(revision_key, name), trimmed_of(revision_key)   the keys
--          floor_of(revision_key)                                the field floor, or nil if the history was deleted
--          limits_of(revision_key)                               a table of the fields versions, age, deleted and partition
--          revision_of(id)                                       the revision of an id
--          id_after(revision)                                    what is after all ids of a revision: the revision and a dot
--          start_after(id)                                       the first id after this one, for XRANGE
--          is_before(id, other)                                  compares two ids
--          has_change(revision_key, id)                          whether a change is in the history
--          oldest_id(revision_key)                               the id of the oldest change, or ''
--          cut_of(revision_key)                                  an id that no removal of the oldest changes of all has passed
--          last_change(revision_key, name)                       the revision of the last change that is kept, or '0'
--          keep_states(revision_key, changes, revision)          keeps the states before a transaction. A change is a table of
--                                                                the entry's key, is_new, and if they are known, its field v1,
--                                                                its value and when it ended. If this fails, nothing was changed.
--          tell_watchers(revision_key)                           publishes that there are changes
-- Undeclared  the keys of the history
-- Needs    Transactions/index.lua
local changes_of, history_of, ids_of, trimmed_of, floor_of, limits_of, revision_of, id_after, start_after, is_before, has_change
local oldest_id, cut_of, last_change, keep_states, tell_watchers

-- Most transactions need none of these functions, so they are made on demand.
local function load_history()
  if changes_of then
    return
  end
  load_index()
  function changes_of(revision_key)
    return revision_key .. ':changes'
  end

  function history_of(revision_key)
    return revision_key .. ':history'
  end

  function ids_of(revision_key, name)
    return revision_key .. ':of:' .. name
  end

  function trimmed_of(revision_key)
    return revision_key .. ':trimmed'
  end

  function floor_of(revision_key)
    return tonumber(redis.call('HGET', history_of(revision_key), 'floor'))
  end

  local limits
  function limits_of(revision_key)
    if not limits then
      local found = redis.call('HMGET', history_of(revision_key), 'versions', 'age', 'deleted', 'partition')
      limits = { versions = tonumber(found[1] or 0), age = tonumber(found[2] or 0), deleted = tonumber(found[3] or 0), partition = found[4] }
    end
    return limits
  end

  function revision_of(id)
    return tonumber(string.match(id, '^%d+'))
  end

  function id_after(revision)
    return string.format('%.0f.', revision)
  end

  local function parts_of(id)
    local revision, number = string.match(id, '^(%d+)[-.](%d*)$')
    return tonumber(revision), tonumber(number) or math.huge
  end

  function start_after(id)
    local revision, number = parts_of(id)
    return number == math.huge and string.format('%.0f-0', revision + 1) or string.format('%.0f-%.0f', revision, number + 1)
  end

  function is_before(id, other)
    local revision, number = parts_of(id)
    local other_revision, other_number = parts_of(other)
    return revision < other_revision or revision == other_revision and number < other_number
  end

  function has_change(revision_key, id)
    return #redis.call('XRANGE', changes_of(revision_key), id, id) > 0
  end

  function oldest_id(revision_key)
    local oldest = redis.call('XRANGE', changes_of(revision_key), '-', '+', 'COUNT', 1)[1]
    return oldest and oldest[1] or ''
  end

  -- The second release does not write the two fields. If it has removed the oldest changes, another one is the oldest now.
  function cut_of(revision_key)
    local oldest, found = oldest_id(revision_key), redis.call('HMGET', history_of(revision_key), 'first', 'cut', 'dropped')
    local dropped = found[3] or id_after(0)
    if oldest == '' then
      return dropped
    end
    return oldest == found[1] and found[2] or is_before(oldest, dropped) and oldest or dropped
  end

  function last_change(revision_key, name)
    local last = redis.call('LINDEX', ids_of(revision_key, name), -1)
    return last and string.match(last, '^%d+') or '0'
  end

  -- All that can be refused comes before the first write: a read without permission, or of a key whose hash slot is moving.
  -- Values that are not known are read later, one at a time, because together they may be large. The transaction has already read
  -- those keys.
  function keep_states(revision_key, changes, revision)
    limits_of(revision_key)
    for _, change in ipairs(changes) do
      change.name = name_of(change.key)
      change.state = change.is_new and last_change(revision_key, change.name)
    end

    local prefix = string.format('%.0f-', revision)
    for number, change in ipairs(changes) do
      local id, state = prefix .. number, change.state
      if not state then
        local numbers, value = change.numbers, change.value
        if not value then
          local before = redis.call('HMGET', change.key, 'v1', 'value')
          numbers, value = before[1], before[2] or ''
        end
        state = numbers .. '\n' .. value
      end
      if change.ended then
        redis.call('XADD', changes_of(revision_key), id, change.name, state, 'ended', string.format('%.0f', change.ended))
      else
        redis.call('XADD', changes_of(revision_key), id, change.name, state)
      end
      redis.call('RPUSH', ids_of(revision_key, change.name), id)
    end
  end

  -- Without the right to the channel, the watchers find the changes at their next look.
  function tell_watchers(revision_key)
    redis.pcall('PUBLISH', revision_key .. ':changed', '')
  end
end
