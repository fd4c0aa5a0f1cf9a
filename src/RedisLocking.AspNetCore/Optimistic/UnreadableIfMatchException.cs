using Microsoft.AspNetCore.Http;

namespace RedisLocking.AspNetCore.Optimistic;

/// <summary>The exception that is thrown for an invalid <c>If-Match</c> header. The exception handler returns 400 for it.</summary>
internal sealed class UnreadableIfMatchException() : BadHttpRequestException("The If-Match header must be a single entity tag or an asterisk.");
