using Microsoft.EntityFrameworkCore.Diagnostics;

namespace RedisLocking.EntityFrameworkCore.Tokens;

/// <summary>Specifies which kinds of interceptors the application has added to a context. They can send SQL that the fence doesn't see.</summary>
internal readonly record struct ApplicationInterceptors(bool ForCommands, bool ForConnections, bool ForTransactions)
{
    /// <summary>Examines the interceptors of the context's options, and those that other extensions have added to EF Core's services.</summary>
    public static ApplicationInterceptors From(IEnumerable<IInterceptor> added, IEnumerable<IInterceptor> injected)
    {
        return new(Has<IDbCommandInterceptor>(), Has<IDbConnectionInterceptor>(), Has<IDbTransactionInterceptor>());

        bool Has<TKind>() => added.Any(IsFromOtherCode<TKind>) || injected.Any(IsFromOtherCode<TKind>);
    }

    private static bool IsFromOtherCode<TKind>(IInterceptor interceptor) =>
        interceptor is TKind && interceptor.GetType().Assembly != typeof(ApplicationInterceptors).Assembly;
}
