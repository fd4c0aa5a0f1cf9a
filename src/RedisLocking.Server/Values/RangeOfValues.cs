using System.Runtime.InteropServices;
using System.Security.Claims;
using Microsoft.AspNetCore.Mvc;
using RedisLocking.Optimistic;
using RedisLocking.Server.ApiKeys;
using RedisLocking.Server.Problems;

namespace RedisLocking.Server.Values;

/// <summary>Several values, from the query: those with a prefix, the members of a group, or one. Without any of these, all values.</summary>
[StructLayout(LayoutKind.Auto)]
internal readonly record struct RangeOfValues(
    [property: FromQuery(Name = "prefix")] string? Prefix, [property: FromQuery(Name = "group")] string? Group, [property: FromQuery(Name = "key")] string? Key)
{
    /// <summary>The range, if the caller may use it. Some of its values may still belong to groups that the caller may not use.</summary>
    /// <exception cref="ProblemException">The query names several ranges, an invalid one, or one that the API key does not allow.</exception>
    public KeyRange For(ClaimsPrincipal caller)
    {
        if (new[] { Prefix, Group, Key }.Count(text => text is not null) > 1)
            throw ProblemException.BadRequest("Send only one of prefix, group and key.");
        KeyRange range;
        try
        {
            range = Group is not null ? KeyRange.Group(Group) : Key is not null ? KeyRange.Key(Key) : string.IsNullOrEmpty(Prefix) ? KeyRange.All : KeyRange.Prefix(Prefix);
        }
        catch (ArgumentException mistake)
        {
            throw ProblemException.BadRequest(mistake);
        }

        var name = range.GroupName ?? range.KeyPrefix!;
        if (caller.MayUse(name))
            return range;
        throw name.Length == 0 ? PrefixRequired(caller) : ProblemException.OtherPrefix();
    }

    private static ProblemException PrefixRequired(ClaimsPrincipal caller)
    {
        var prefixes = string.Join(", ", caller.FindAll(CallerClaims.Prefix).Select(claim => $"'{claim.Value}'"));
        return new ProblemException(
            StatusCodes.Status403Forbidden, ProblemCodes.Forbidden,
            $"The API key cannot read all values. Add the query parameter prefix, with a value that starts with one of the key's prefixes: {prefixes}.");
    }
}
