namespace RedisLocking.Analyzers.Places;

/// <summary>
/// Represents a kind of declaration, such as an endpoint or a hub method, to which <c>[Locked]</c>, <c>[Idempotent]</c> or <c>[Fenced]</c> can be
/// applied. If the attribute has no effect on such a declaration, the diagnostic message includes the advice that is defined here.
/// </summary>
/// <param name="Kinds">
/// The <c>[ReadsLockAttributes]</c> values with which an application can declare that it enforces the attribute here. Any one of them is sufficient.
/// </param>
/// <param name="Name">The description of the declaration in diagnostic messages.</param>
/// <param name="LockedAdvice">The advice for <c>[Locked]</c>, or null if RedisLocking enforces the attribute here.</param>
/// <param name="IdempotentAdvice">The advice for <c>[Idempotent]</c>, or null if RedisLocking enforces the attribute here.</param>
internal sealed record Place(AttributePlaces Kinds, string Name, string? LockedAdvice, string? IdempotentAdvice = Place.UseEndpointAdvice)
{
    private const string UseEndpointAdvice = "only endpoints can be idempotent, so apply it to the endpoint";
    private const string AcquireLockAdvice = "acquire the lock in the method with locks.Mutex(name).RunAsync(…)";
    private const string MoveOrAcquireLockAdvice = $"apply it to the endpoint or the request, or {AcquireLockAdvice}";
    private const string AcquireLockInHandlerAdvice =
        "acquire the lock in the event handler with locks.Mutex(name).TryAcquireAsync(), or send a locked request from it";

    public static readonly Place Endpoint = new(AttributePlaces.Endpoints, "an endpoint", LockedAdvice: null, IdempotentAdvice: null);

    public static readonly Place Request = new(AttributePlaces.MediatRRequests, "a MediatR request", LockedAdvice: null, $"{UseEndpointAdvice} that sends it");

    public static readonly Place Message = new(
        AttributePlaces.Messages, "a message", "run the message through IMessageLocks in its pipeline", $"{UseEndpointAdvice} that sends it");

    /// <summary>A MediatR notification, which might also be used as a message on a bus.</summary>
    public static readonly Place Notification = new(
        AttributePlaces.Services | AttributePlaces.Messages, "a notification", "send a locked request from its handlers");

    public static readonly Place Handler = new(AttributePlaces.Services, "a handler", "apply it to the request");

    public static readonly Place Service = new(AttributePlaces.Services, "a class that is not an endpoint or a request", MoveOrAcquireLockAdvice);

    /// <summary>A class with both data and methods.</summary>
    public static readonly Place ServiceOrMessage = Service with { Kinds = AttributePlaces.Services | AttributePlaces.Messages };

    public static readonly Place Method = new(AttributePlaces.Services, "a method that is not an endpoint", MoveOrAcquireLockAdvice);

    public static readonly Place Function = Method with { Name = "a function that is not an endpoint" };

    public static readonly Place HubMethod = new(
        AttributePlaces.Services, "a hub method", AcquireLockAdvice, "remove it, because a hub cannot be idempotent");

    public static readonly Place NonAction = CreateWithSameAdvice("a method that is not an action", "apply it to the action that calls the method");

    public static readonly Place PageMethod = CreateWithSameAdvice("a page method", "apply it to the page class");

    public static readonly Place InteractiveComponent = new(
        AttributePlaces.Services, "the events of an interactive component", AcquireLockInHandlerAdvice,
        "remove it, because it needs an HTTP request");

    public static readonly Place Component = InteractiveComponent with { Name = "a component that is not a page" };

    public static readonly Place ComponentMethod = InteractiveComponent with { Name = "a component method" };

    public static readonly Place FastEndpointMethod = CreateWithSameAdvice("a FastEndpoints method", "apply it to the endpoint class");

    public static readonly Place FastEndpointRequest = FastEndpointMethod with { Kinds = ServiceOrMessage.Kinds, Name = "a FastEndpoints request" };

    /// <summary>Gets the <c>[ReadsLockAttributes]</c> value that a message suggests.</summary>
    public AttributePlaces SuggestedDeclaration => Kinds.HasFlag(AttributePlaces.Services) ? AttributePlaces.Services : Kinds;

    /// <summary>Returns the advice for the attribute, or null if RedisLocking enforces the attribute here.</summary>
    public string? GetAdvice(AttributeKind attribute) => attribute switch
    {
        AttributeKind.Idempotent => IdempotentAdvice,

        // [Fenced] shares the advice for [Locked], except for acquiring the lock in the method, which doesn't fence a transaction.
        AttributeKind.Fenced when LockedAdvice?.Contains(AcquireLockAdvice) is true =>
            "apply it to the endpoint or the request, or guard a transaction in the method",
        _ => LockedAdvice,
    };

    private static Place CreateWithSameAdvice(string name, string advice) => new(AttributePlaces.Services, name, advice, advice);
}
