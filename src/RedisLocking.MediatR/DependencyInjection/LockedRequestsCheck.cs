using MediatR.Pipeline;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;
using Microsoft.Extensions.Logging;
using Microsoft.Extensions.Options;
using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Core.Attributes.SetUp;
using RedisLocking.Diagnostics;
using RedisLocking.Pipeline;
using RedisLocking.Requests;

namespace RedisLocking.DependencyInjection;

/// <summary>
/// Validates the lock settings of all requests, streams, and notifications that have a handler. An error causes the host to fail at startup. Without
/// a host, the error is detected when the first such request is sent. Post-processors that run without the lock cause only a warning, because whether
/// that's an error depends on what they do.
/// </summary>
internal sealed class LockedRequestsCheck(IServiceProvider services, MediatRServiceConfiguration? configuration) : IHostedService
{
    private ILogger? Logger => services.GetService<ILoggerFactory>()?.CreateLogger(RequestLog.Category);

    public Task StartAsync(CancellationToken cancellationToken)
    {
        var registered = services.GetService<IServiceProviderIsService>();
        var policies = services.GetService<IOptions<LockPolicies>>()?.Value ?? new LockPolicies();
        var types = LoadedTypes.GetLockCandidates().ToList();
        var errors = types
            .Select(type => RegisteredRequest.Validate(type, policies, IsRegistered, ValidateSetup)
                ?? CreateError(RegisteredRequest.FindIneffectiveAttribute(type, IsRegistered)))
            .OfType<InvalidOperationException>()
            .ToList();
        if (registered is not null && configuration is not null && PostProcessorsRunWithoutLock(configuration))
        {
            var withPostProcessors = types.Where(type => RegisteredRequest.HasPostProcessor(type, registered.IsService));
            WarnAboutPostProcessors([.. withPostProcessors.Select(static type => type.Name)]);
        }

        if (errors.Count == 0)
        {
            foreach (var wrapper in types.Where(type => RegisteredRequest.HasInvalidInner(type, IsRegistered)))
                Logger?.WrapsNoMessage(wrapper.Name);
        }

        return errors.Count switch
        {
            0 => Task.CompletedTask,
            1 => Task.FromException(errors[0]),
            _ => Task.FromException(new InvalidOperationException(
                string.Join(Environment.NewLine, errors.Select(error => error.Message)), new AggregateException(errors))),
        };

        bool IsRegistered(Type handler) => registered?.IsService(handler) ?? true;
    }

    public Task StopAsync(CancellationToken cancellationToken) => Task.CompletedTask;

    private void ValidateSetup(LockedMessage request)
    {
        request.ValidateHttpPlaceholders(services);
        if (RecommendedSetUp.IsRegistered(services) && LockedMessage.HasInvalidInner(request.Type))
            throw new LockedMessageException(request.Type, "Inner of its [Locked] names a collection or a single value; name a property with a request");
        if (request.Fenced is not null && services.GetService<MissingBehaviors>()?.CapturesSenderScope(request.Type) is not true)
            throw RegisteredRequest.CreateMissingScopeError(request.Type);
        request.Fenced?.CheckSetUp(services);
    }

    private InvalidOperationException? CreateError(AttributeWithoutReader? unread) => unread?.FindError(services) is { } message ? new(message) : null;

    // The behavior that was registered first is the outermost.
    private static bool PostProcessorsRunWithoutLock(MediatRServiceConfiguration configuration) =>
        configuration.RequestPostProcessorsToRegister.Count > 0
        || configuration.BehaviorsToRegister
            .Select(behavior => behavior.ImplementationType)
            .TakeWhile(behavior => behavior != typeof(LockingBehavior<,>))
            .Contains(typeof(RequestPostProcessorBehavior<,>));

    private void WarnAboutPostProcessors(string[] requests)
    {
        if (requests.Length > 0)
            Logger?.PostProcessorsRunWithoutLock(string.Join(", ", requests));
    }
}
