using System.Runtime.InteropServices;
using System.Security.Claims;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary>Binds the query parameters that select values: a prefix, a group, or one key. If all are omitted, all values are selected.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct KeyRangeQuery(
    [property: FromQuery(Name = "prefix")] string? Prefix, [property: FromQuery(Name = "group")] string? Group, [property: FromQuery(Name = "key")] string? Key)
{
    /// <summary>Returns the range if the caller can access it. The range can still contain values in groups that the caller can't access.</summary>
    /// <exception cref="ProblemException">The query specifies multiple ranges, an invalid range, or a range that the API key doesn't allow.</exception>
    public KeyRange ToKeyRange(ClaimsPrincipal caller)
    {
        var parameterCount = new[] { Prefix, Group, Key }.Count(text => text is not null);
        if (parameterCount > 1)
            throw ProblemException.BadRequest("Send only one of prefix, group and key.");
        KeyRange range;
        try
        {
            range = CreateRange();
        }
        catch (ArgumentException exception)
        {
            throw ProblemException.BadRequest(exception);
        }

        var name = range.GroupName ?? range.KeyPrefix!;
        if (caller.CanAccess(name))
            return range;

        var selectsAllValues = name.Length == 0;
        throw selectsAllValues ? CreatePrefixRequiredException(caller) : ProblemException.NameNotAllowed();
    }

    private KeyRange CreateRange()
    {
        if (Group is not null)
            return KeyRange.Group(Group);
        if (Key is not null)
            return KeyRange.Key(Key);
        return string.IsNullOrEmpty(Prefix) ? KeyRange.All : KeyRange.Prefix(Prefix);
    }

    private static ProblemException CreatePrefixRequiredException(ClaimsPrincipal caller)
    {
        var prefixes = string.Join(", ", caller.FindAll(CallerClaims.Prefix).Select(claim => $"'{claim.Value}'"));
        return new ProblemException(
            StatusCodes.Status403Forbidden, ProblemCodes.Forbidden,
            $"The API key cannot read all values. Add the query parameter prefix, with a value that starts with one of the key's prefixes: {prefixes}.");
    }
}
