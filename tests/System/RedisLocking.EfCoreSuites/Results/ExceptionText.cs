namespace RedisLocking.EfCoreSuites.Results;

internal static class ExceptionText
{
    private const int MaxLength = 400;

    /// <summary>Returns the type and the message of an exception on one line, or the complete exception for a verbose run.</summary>
    public static string Describe(Exception failure, bool isVerbose)
    {
        if (isVerbose)
            return failure.ToString();

        var text = $"{failure.GetType().Name}: {failure.Message}";
        if (failure.InnerException is not null)
            text += $" ({failure.GetBaseException().Message})";
        return text[..Math.Min(text.Length, MaxLength)].ReplaceLineEndings(" ");
    }
}
