using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Specifies which kinds of interceptors the application has added to a context. They can send SQL that the fence doesn't see.</summary>
internal readonly record struct ApplicationInterceptors(bool ForCommands, bool ForConnections, bool ForTransactions)
{
    public static ApplicationInterceptors From(IEnumerable<IInterceptor> interceptors) => new(
        interceptors.Any(static interceptor => interceptor is IDbCommandInterceptor),
        interceptors.Any(static interceptor => interceptor is IDbConnectionInterceptor),
        interceptors.Any(static interceptor => interceptor is IDbTransactionInterceptor));
}
