using System.Globalization;

namespace RedisLocking.TestSupport;

/// <summary>Represents a Redis reply: a string, an integer, null, or an array of replies.</summary>
public sealed record RedisReply
{
    /// <summary>Gets a string, status, or integer reply as text, or null for a null reply or an array.</summary>
    public string? Text { get; init; }

    /// <summary>Gets the elements of an array reply, or an empty list for any other reply.</summary>
    public IReadOnlyList<RedisReply> Items { get; init; } = [];

    /// <summary>Gets the reply as an integer.</summary>
    public long Number => long.Parse(Text ?? throw new InvalidOperationException("The reply is null or a list, not a number."), CultureInfo.InvariantCulture);

    /// <summary>Gets the elements of an array reply as strings.</summary>
    public IReadOnlyList<string?> Texts => [.. Items.Select(item => item.Text)];

    /// <summary>Returns the text of the reply, or the array elements in brackets.</summary>
    public override string ToString() => Items.Count > 0 ? $"[{string.Join(", ", Items)}]" : Text ?? "(nil)";
}

/// <summary>The exception that is thrown when the server returns an error reply.</summary>
public sealed class RedisErrorException : Exception
{
    /// <summary>Initializes the exception with the text of the error reply.</summary>
    public RedisErrorException(string message)
        : base(message)
    {
    }
}
