using System.Diagnostics;
using Microsoft.Extensions.Configuration;
using Microsoft.Extensions.DependencyInjection;
using Microsoft.Extensions.Hosting;

namespace RedisLocking.Core.Attributes.SetUp;

/// <summary>Defers a registration until the host is built, which is after the application has registered its services.</summary>
/// <remarks>
/// A host builder has no API for this, but its <c>Build</c> method raises the diagnostic event <c>HostBuilding</c>. <c>WebApplicationFactory</c>
/// and the EF Core tools use the same event to add their services last. All state is stored in the properties of each builder.
/// </remarks>
internal sealed class HostBuildHook : IObserver<DiagnosticListener>, IObserver<KeyValuePair<string, object?>>
{
    private const string ListenerName = "Microsoft.Extensions.Hosting";
    private const string EventName = "HostBuilding";

    private static readonly object StageKey = new();
    private static readonly object RegistrationKey = new();
    private static readonly Lazy<IDisposable> Subscription = new(static () => DiagnosticListener.AllListeners.Subscribe(new HostBuildHook()));

    private enum Stage
    {
        /// <summary>The event was raised, and the builder is running its callbacks. The last one runs the deferred registration.</summary>
        Building,

        Completed,
    }

    /// <summary>
    /// Starts to listen for the event. An <see cref="IHostBuilder"/> needs this call, because it raises the event before it registers services.
    /// </summary>
    public static void Subscribe() => _ = Subscription.Value;

    /// <summary>Returns false if the services don't belong to a host builder that is going to run the registration.</summary>
    public static bool TryDefer(IServiceCollection services, Action registration)
    {
        var descriptor = services.LastOrDefault(static service => service.ServiceType == typeof(HostBuilderContext));
        if (descriptor?.ImplementationInstance is not HostBuilderContext context)
            return false;

        // Only HostApplicationBuilder, which WebApplicationBuilder also uses, has a mutable configuration and exposes its services before Build.
        var isBeforeBuild = !context.Properties.TryGetValue(StageKey, out var stage) && context.Configuration is IConfigurationManager;
        if (!isBeforeBuild && stage is not Stage.Building)
            return false;

        Subscribe();
        context.Properties.TryGetValue(RegistrationKey, out var earlierRegistrations);
        context.Properties[RegistrationKey] = (Action?)earlierRegistrations + registration;
        return true;
    }

    /// <summary>
    /// Inserts a deferred registration where it would be if it had been inserted as the first item of <paramref name="earlierServices"/>.
    /// Only a service that the application has since inserted at index 0 precedes it.
    /// </summary>
    public static void InsertFirst(IServiceCollection services, HashSet<ServiceDescriptor> earlierServices, ServiceDescriptor descriptor)
    {
        var position = services.TakeWhile(service => !earlierServices.Contains(service)).Count();
        services.Insert(position, descriptor);
    }

    public void OnNext(DiagnosticListener value)
    {
        // The subscription ends when Build disposes the listener.
        if (value.Name == ListenerName)
            value.Subscribe(this, static name => name == EventName);
    }

    public void OnNext(KeyValuePair<string, object?> value)
    {
        if (value is not { Key: EventName, Value: IHostBuilder builder })
            return;

        builder.Properties[StageKey] = Stage.Building;
        builder.ConfigureServices(static (context, _) => Complete(context));
    }

    public void OnCompleted()
    {
        // There is nothing to release.
    }

    public void OnError(Exception error)
    {
        // A DiagnosticListener never reports errors.
    }

    private static void Complete(HostBuilderContext context)
    {
        context.Properties[StageKey] = Stage.Completed;
        if (context.Properties.Remove(RegistrationKey, out var registration))
            ((Action)registration).Invoke();
    }
}
