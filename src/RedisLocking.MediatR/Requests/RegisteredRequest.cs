using MediatR;
using MediatR.Pipeline;
using RedisLocking.Core.Attributes.Messages;
using RedisLocking.Core.Attributes.SetUp;

namespace RedisLocking.Requests;

/// <summary>Validates the lock settings of the request types that the application handles.</summary>
internal static class RegisteredRequest
{
    /// <summary>Validates the lock settings of a request type.</summary>
    /// <param name="type">The type to validate.</param>
    /// <param name="policies">The policies of the application.</param>
    /// <param name="isRegistered">A function that returns whether a service type is registered.</param>
    /// <param name="validateSetup">A callback that throws if the application hasn't registered the services that the request needs.</param>
    /// <returns>The error, or null if the settings are valid or the type has no lock or no handler.</returns>
    public static InvalidOperationException? Validate(Type type, LockPolicies policies, Func<Type, bool> isRegistered, Action<LockedMessage> validateSetup) =>
        IsConcrete(type) && type.HasLock() && IsHandled(type, isRegistered) ? FindSettingsError(type, policies, validateSetup) : null;

    /// <inheritdoc cref="LockedMessage.HasInvalidInner"/>
    public static bool HasInvalidInner(Type type, Func<Type, bool> isRegistered) =>
        IsConcrete(type) && type.HasLock() && IsHandled(type, isRegistered) && LockedMessage.HasInvalidInner(type);

    public static LockedMessageException CreateFencedStreamError(Type type) =>
        new(type, "it is [Fenced], but the reader of a stream would get items before the commit; use a request that returns a list");

    public static LockedMessageException CreateMissingScopeError(Type type) =>
        new(type, "it is [Fenced], but the locking behavior cannot access the handler's service scope; call builder.AddRedisLocks()");

    /// <summary>Finds an attribute that has no effect on one of the application's requests, notifications, or handlers.</summary>
    public static AttributeWithoutReader? FindIneffectiveAttribute(Type type, Func<Type, bool> isRegistered)
    {
        if (!IsConcrete(type))
            return null;
        if (IsHandled(type, isRegistered))
        {
            return IsIdempotent(type)
                ? new(AttributePlaces.MediatRRequests, AttributeWithoutReader.Idempotent,
                    $"The request {type.FullName} is [Idempotent], which only endpoints can be. Put the attribute on the endpoint that sends it.")
                : null;
        }

        if (type.IsAssignableTo(typeof(INotification)) && type.HasLock() && isRegistered(typeof(INotificationHandler<>).MakeGenericType(type)))
        {
            return CreateIneffectiveAttribute(
                AttributeWithoutReader.GetAttributeName(type),
                "it is a notification, which has no pipeline, so the lock would never be acquired; send a locked request from its handlers");
        }

        var misplaced = type.GetInterfaces()
            .Where(implemented => IsHandler(implemented) && isRegistered(implemented))
            .Select(handler => FindOnHandler(type, handler))
            .OfType<string>()
            .FirstOrDefault();
        return misplaced is { } name
            ? CreateIneffectiveAttribute(name, $"[{name}] is on a handler, where it has no effect; put it on the request")
            : null;

        AttributeWithoutReader CreateIneffectiveAttribute(string attribute, string error) =>
            new(AttributePlaces.Services, attribute, new LockedMessageException(type, error).Message);
    }

    /// <summary>Returns whether the application handles requests of this type under a lock and has a post-processor for them.</summary>
    public static bool HasPostProcessor(Type type, Func<Type, bool> isRegistered)
    {
        return IsConcrete(type) && type.HasLock() && type.GetInterfaces().Any(IsPostProcessed);

        bool IsPostProcessed(Type implemented)
        {
            if (FindHandlerServiceType(type, implemented) is not { } handler || !isRegistered(handler))
                return false;

            return FindResponseType(implemented) is { } response && isRegistered(typeof(IRequestPostProcessor<,>).MakeGenericType(type, response));
        }
    }

    /// <summary>Returns the service types of the behaviors in a locked request's pipelines. For other types, the result is empty.</summary>
    public static IEnumerable<Type> GetBehaviorServiceTypes(Type type) =>
        from implemented in IsConcrete(type) ? type.GetInterfaces() : []
        where FindHandlerServiceType(type, implemented) is not null && type.HasLock()
        select FindResponseType(implemented) is { } response
            ? typeof(IPipelineBehavior<,>).MakeGenericType(type, response)
            : typeof(IStreamPipelineBehavior<,>).MakeGenericType(type, implemented.GenericTypeArguments[0]);

    /// <summary>Gets the service types of the handlers of a locked request. Other types have none.</summary>
    public static IEnumerable<Type> GetHandlerServiceTypes(Type type) =>
        from implemented in IsConcrete(type) ? type.GetInterfaces() : []
        let handler = FindHandlerServiceType(type, implemented)
        where handler is not null && type.HasLock()
        select handler;

    // Returns null for a stream request, which has no post-processors.
    private static Type? FindResponseType(Type implemented)
    {
        if (implemented == typeof(IRequest))
            return typeof(Unit);

        return implemented.GetGenericTypeDefinition() == typeof(IRequest<>) ? implemented.GetGenericArguments()[0] : null;
    }

    private static bool IsConcrete(Type type) => !type.IsAbstract && !type.ContainsGenericParameters;

    private static bool IsHandled(Type type, Func<Type, bool> isRegistered) =>
        type.GetInterfaces().Any(implemented => FindHandlerServiceType(type, implemented) is { } handler && isRegistered(handler));

    // Compare by name, because the attribute is in a package that this package doesn't reference.
    private static bool IsIdempotent(Type? type) =>
        type is not null
        && (type.CustomAttributes.Any(attribute => attribute.AttributeType.FullName == "RedisLocking.IdempotentAttribute") || IsIdempotent(type.BaseType));

    // An attribute on the Handle method is harmless if the request also has it.
    private static string? FindOnHandler(Type type, Type handler)
    {
        var request = handler.GenericTypeArguments[0];
        if (!request.IsFenced() && HandleMethodHas(typeof(IFencedWork)))
            return AttributeWithoutReader.Fenced;
        if (type.HasLock())
            return AttributeWithoutReader.GetAttributeName(type);

        return !request.HasLock() && HandleMethodHas(typeof(LockedAttribute)) ? AttributeWithoutReader.Locked : null;

        bool HandleMethodHas(Type attribute) => type.GetInterfaceMap(handler).TargetMethods.Any(handle => handle.IsDefined(attribute, inherit: true));
    }

    private static Type? FindHandlerServiceType(Type request, Type implemented)
    {
        if (implemented == typeof(IRequest))
            return typeof(IRequestHandler<>).MakeGenericType(request);
        if (!implemented.IsGenericType)
            return null;

        var definition = implemented.GetGenericTypeDefinition();
        var response = implemented.GetGenericArguments()[0];
        if (definition == typeof(IRequest<>))
            return typeof(IRequestHandler<,>).MakeGenericType(request, response);

        return definition == typeof(IStreamRequest<>) ? typeof(IStreamRequestHandler<,>).MakeGenericType(request, response) : null;
    }

    /// <summary>Determines whether the type is one of MediatR's handler interfaces.</summary>
    public static bool IsHandler(Type implemented)
    {
        if (!implemented.IsGenericType)
            return false;

        var definition = implemented.GetGenericTypeDefinition();
        return definition == typeof(IRequestHandler<>)
            || definition == typeof(IRequestHandler<,>)
            || definition == typeof(IStreamRequestHandler<,>)
            || definition == typeof(INotificationHandler<>);
    }

    private static LockedMessageException? FindSettingsError(Type type, LockPolicies policies, Action<LockedMessage> validateSetup)
    {
        try
        {
            var message = LockedMessage.Find(type, policies)!;
            var isFencedStream = message.Fenced is not null
                && GetBehaviorServiceTypes(type).Any(static behavior => behavior.GetGenericTypeDefinition() == typeof(IStreamPipelineBehavior<,>));
            if (isFencedStream)
                return CreateFencedStreamError(type);
            validateSetup(message);
            return null;
        }
        catch (LockedMessageException error)
        {
            return error;
        }
        catch (InvalidOperationException missing)
        {
            return new LockedMessageException(type, missing.Message.TrimEnd('.'), missing);
        }
    }
}
