using MediatR;
using MediatR.Pipeline;
using RedisLocking.Messages;
using RedisLocking.SetUp;

namespace RedisLocking.Requests;

/// <summary>Finds mistakes in the locks of the request types that the application handles.</summary>
internal static class RegisteredRequest
{
    /// <param name="type">Any type.</param>
    /// <param name="policies">The policies of the application.</param>
    /// <param name="isRegistered">Whether the application has a service of that type.</param>
    /// <returns>Null if there is no mistake, or if the type has no lock or no handler.</returns>
    public static InvalidOperationException? FindMistake(Type type, LockPolicies policies, Func<Type, bool> isRegistered) =>
        IsConcrete(type) && type.HasLock() && IsHandled(type, isRegistered) ? Check(type, policies) : null;

    /// <summary>Finds an attribute that has no effect, on a request, a notification or a handler of the application.</summary>
    public static AttributeWithoutReader? FindUnread(Type type, Func<Type, bool> isRegistered)
    {
        if (!IsConcrete(type))
            return null;
        if (IsHandled(type, isRegistered))
        {
            return IsIdempotent(type)
                ? new(AttributePlaces.MediatRRequests, AttributeWithoutReader.Idempotent, $"The request {type.FullName} is [Idempotent], which only endpoints can be. Put the attribute on the endpoint that sends it.")
                : null;
        }

        if (type.IsAssignableTo(typeof(INotification)) && type.HasLock() && isRegistered(typeof(INotificationHandler<>).MakeGenericType(type)))
            return Locked("it is a notification, which has no pipeline, so nothing would take the lock; let its handlers send a request with the lock");
        if (type.GetInterfaces().Any(implemented => IsHandler(implemented) && isRegistered(implemented) && (type.HasLock() || OnlyHandleHasLock(type, implemented))))
            return Locked("[Locked] is on a handler, where it has no effect; put it on the request");
        return null;

        AttributeWithoutReader Locked(string mistake) => new(AttributePlaces.Services, AttributeWithoutReader.Locked, new LockedMessageException(type, mistake).Message);
    }

    /// <summary>Whether the application handles requests of this type under a lock and has a post-processor for them.</summary>
    public static bool HasPostProcessor(Type type, Func<Type, bool> isRegistered) =>
        IsConcrete(type) && type.HasLock()
        && type.GetInterfaces().Any(implemented =>
            HandlerOf(type, implemented) is { } handler && isRegistered(handler)
            && ResponseOf(implemented) is { } response && isRegistered(typeof(IRequestPostProcessor<,>).MakeGenericType(type, response)));

    /// <summary>The service types of the behaviors in the pipelines of a locked request. Other types have none.</summary>
    public static IEnumerable<Type> BehaviorsOf(Type type) =>
        from implemented in IsConcrete(type) ? type.GetInterfaces() : []
        where HandlerOf(type, implemented) is not null && type.HasLock()
        select ResponseOf(implemented) is { } response
            ? typeof(IPipelineBehavior<,>).MakeGenericType(type, response)
            : typeof(IStreamPipelineBehavior<,>).MakeGenericType(type, implemented.GenericTypeArguments[0]);

    // Null for a stream, which has no post-processors.
    private static Type? ResponseOf(Type implemented) =>
        implemented == typeof(IRequest) ? typeof(Unit)
        : implemented.GetGenericTypeDefinition() == typeof(IRequest<>) ? implemented.GetGenericArguments()[0]
        : null;

    private static bool IsConcrete(Type type) => !type.IsAbstract && !type.ContainsGenericParameters;

    private static bool IsHandled(Type type, Func<Type, bool> isRegistered) =>
        type.GetInterfaces().Any(implemented => HandlerOf(type, implemented) is { } handler && isRegistered(handler));

    // By its name, because the attribute is in a package that this one does not need.
    private static bool IsIdempotent(Type? type) =>
        type is not null && (type.CustomAttributes.Any(attribute => attribute.AttributeType.FullName == "RedisLocking.IdempotentAttribute") || IsIdempotent(type.BaseType));

    private static bool OnlyHandleHasLock(Type type, Type handler) =>
        !handler.GenericTypeArguments[0].HasLock() && type.GetInterfaceMap(handler).TargetMethods.Any(handle => handle.IsDefined(typeof(LockedAttribute), inherit: true));

    private static Type? HandlerOf(Type request, Type implemented)
    {
        if (implemented == typeof(IRequest))
            return typeof(IRequestHandler<>).MakeGenericType(request);
        if (!implemented.IsGenericType)
            return null;

        var definition = implemented.GetGenericTypeDefinition();
        var handler = definition == typeof(IRequest<>) ? typeof(IRequestHandler<,>)
            : definition == typeof(IStreamRequest<>) ? typeof(IStreamRequestHandler<,>)
            : null;
        return handler?.MakeGenericType(request, implemented.GetGenericArguments()[0]);
    }

    public static bool IsHandler(Type implemented) =>
        implemented.IsGenericType
        && implemented.GetGenericTypeDefinition() is var definition
        && (definition == typeof(IRequestHandler<>) || definition == typeof(IRequestHandler<,>)
            || definition == typeof(IStreamRequestHandler<,>) || definition == typeof(INotificationHandler<>));

    private static LockedMessageException? Check(Type type, LockPolicies policies)
    {
        try
        {
            LockedMessage.Find(type, policies);
            return null;
        }
        catch (LockedMessageException mistake)
        {
            return mistake;
        }
    }
}
