-- Lets an unused server, or one of its hash slots, grant locks at once. Running it again changes nothing.
--
-- The call is sent again only if the client has failed to write it. If it is unanswered and arrives late, it counts as made at that time.
--
-- KEYS[1]  the last token
-- ARGV     none
-- Returns  1
-- Needs    Scripting/member.lua, Scripting/heldoff.lua
if not is_member(KEYS[1]) then
  become_member(KEYS[1])
end
return 1
