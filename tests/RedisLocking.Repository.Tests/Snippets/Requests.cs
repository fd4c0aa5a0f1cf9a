using MediatR;
using MediatR.Pipeline;
using Microsoft.Extensions.DependencyInjection;

namespace RedisLocking.Repository.Tests.Snippets;

/// <summary>Contains the snippets for docs/web/mediatr.md and its details page.</summary>
internal static class Requests
{
    public static void Add(IServiceCollection services)
    {
        #region mediatr-post-processor
        services.AddMediatR(cfg => cfg.RegisterServicesFromAssemblyContaining<RegisterUser>()
            .AddLocking()
            .AddOpenBehavior(typeof(RequestPostProcessorBehavior<,>)));   // Replaces AddRequestPostProcessor.
        services.AddTransient<IRequestPostProcessor<RegisterUser, bool>, SaveUser>();
        #endregion

        #region mediatr-policies
        services.Configure<LockPolicies>(policies => policies.Add("patient", new LockPolicy { Wait = TimeSpan.FromSeconds(5) }));
        #endregion
    }

    [Locked("register:{UserName|trim|lower}")]
    public sealed record RegisterUser(string UserName) : IRequest<bool>;

    #region mediatr-said
    [Locked(Policy = "patient")]
    public sealed record Import(Uri File) : IRequest, ILockedRequest
    {
        public LockName LockName => LockName.Format($"import:{File.Host}:{File.AbsolutePath}");
    }
    #endregion

    public sealed class WrapExceptions<TRequest, TResponse> : IPipelineBehavior<TRequest, TResponse>
        where TRequest : notnull
    {
        public async Task<TResponse> Handle(TRequest request, RequestHandlerDelegate<TResponse> next, CancellationToken cancellationToken)
        {
            try
            {
                return await next(cancellationToken);
            }
            #region mediatr-exception-filter
            catch (Exception exception) when (exception is not LockException)
            #endregion
            {
                throw new InvalidOperationException($"{typeof(TRequest).Name} failed.", exception);
            }
        }
    }

    public sealed class SaveUser(IUsers users) : IRequestPostProcessor<RegisterUser, bool>
    {
        public Task Process(RegisterUser request, bool response, CancellationToken cancellationToken) => users.SaveAsync(cancellationToken);
    }

    public interface IUsers
    {
        Task SaveAsync(CancellationToken ct);
    }
}
