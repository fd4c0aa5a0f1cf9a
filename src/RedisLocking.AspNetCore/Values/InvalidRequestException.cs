namespace RedisLocking.AspNetCore.Values;

/// <summary>Indicates that a lock name can't be read from the request. The message is sent to the client, so it must never contain a request value.</summary>
internal sealed class InvalidRequestException(int statusCode, string message) : Exception(message)
{
    public int StatusCode => statusCode;
}
