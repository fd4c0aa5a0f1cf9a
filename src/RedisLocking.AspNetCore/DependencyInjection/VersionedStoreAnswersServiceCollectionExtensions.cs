using RedisLocking.AspNetCore.Optimistic;
using RedisLocking.AspNetCore.Problems;
using RedisLocking.Optimistic;

namespace Microsoft.Extensions.DependencyInjection;

/// <summary>Adds the responses for the exceptions of a versioned store.</summary>
public static class VersionedStoreAnswersServiceCollectionExtensions
{
    /// <summary>
    /// Answers <see cref="VersionConflictException"/> with 412 if the request has <c>If-Match</c>, and otherwise with 409.
    /// <see cref="StmConflictException"/> is answered with 409, <see cref="StoreUnavailableException"/> with 503, and an invalid
    /// <c>If-Match</c> with 400. Needs <c>app.UseExceptionHandler()</c>.
    /// </summary>
    public static IServiceCollection AddVersionedStoreAnswers(this IServiceCollection services)
    {
        ArgumentNullException.ThrowIfNull(services);
        ProblemPageFallback.Add(services);
        return services.AddProblemDetails().AddExceptionHandler<VersionExceptionHandler>();
    }
}
