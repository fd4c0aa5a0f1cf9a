namespace RedisLocking.Analyzers.Endpoints;

/// <summary>Extracts the parameter names from a route pattern, such as <c>id</c> and <c>rest</c> from <c>/orders/{id:int}/{**rest}</c>.</summary>
internal static class RouteParameters
{
    private static readonly char[] NameTerminators = [':', '=', '?'];

    public static IEnumerable<string> Parse(string pattern)
    {
        for (var index = 0; index < pattern.Length; index++)
        {
            if (pattern[index] != '{')
                continue;
            if (IsDoubled(pattern, index))
            {
                index++;
                continue;
            }

            var end = FindClosingBrace(pattern, index + 1);
            if (end < 0)
                yield break;
            var parameter = pattern[(index + 1)..end].TrimStart('*');
            var name = parameter.Split(NameTerminators)[0].Trim();
            if (name.Length > 0)
                yield return name;
            index = end;
        }
    }

    // Returns the index of the brace that closes the parameter, or -1 if the pattern is malformed. Doubled braces are escaped and are skipped,
    // as in {id:regex(^\\d{{3}}$)}.
    private static int FindClosingBrace(string pattern, int startIndex)
    {
        for (var index = startIndex; index < pattern.Length; index++)
        {
            if (pattern[index] is not ('{' or '}'))
                continue;
            if (!IsDoubled(pattern, index))
                return pattern[index] == '}' ? index : -1;
            index++;
        }

        return -1;
    }

    private static bool IsDoubled(string pattern, int index) => index + 1 < pattern.Length && pattern[index + 1] == pattern[index];
}
