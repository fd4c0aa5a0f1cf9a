using MediatR;
using RedisLocking.Core.Requests.Messages;

namespace RedisLocking.MediatR.Tests.Requests;

[Tier.Unit]
public sealed class LockedRequestTests
{
    private readonly LockPolicies _policies = new LockPolicies().Add("patient", new LockPolicy { Wait = TimeSpan.FromSeconds(5) });

    [Fact]
    public void Find_returns_null_for_a_request_without_a_lock() => Find<Plain>().ShouldBeNull();

    [Fact]
    public void Locked_request_has_the_policy_and_templates_of_its_attribute()
    {
        var request = Find<WaitingRequest>().ShouldNotBeNull();

        request.Policy.Wait.ShouldBe(TimeSpan.FromSeconds(5));
        request.Policy.Ttl.ShouldBe(TimeSpan.FromSeconds(1));
        request.Templates.Select(template => template.Text).ShouldBe(["patient:{Id}"]);
        request.ShareHeld.ShouldBeTrue();
    }

    [Fact]
    public void Derived_request_inherits_the_lock_of_its_base_type() => Find<DerivedRequest>().ShouldNotBeNull();

    [Fact]
    public void Derived_request_must_list_or_replace_the_lock_of_its_base_type()
    {
        Should.Throw<InvalidOperationException>(() => Find<HidingRequest>()).Message.ShouldContain("hides the lock \"order\" of OrderRequest");
        Find<ExtendingRequest>()!.Templates.Count.ShouldBe(2);
        Find<DerivedFromReplacing>()!.Templates.ShouldHaveSingleItem().Text.ShouldBe("invoice");
    }

    [Fact]
    public void Attribute_of_a_derived_request_replaces_the_lock_of_its_base_type() =>
        Find<DerivedRequestWithAttribute>().ShouldNotBeNull().Templates.Select(template => template.Text).ShouldBe(["derived:{Id}"]);

    [Fact]
    public void ILockedRequest_gets_its_policy_from_an_attribute_without_templates()
    {
        Find<NamedLockRequest>().ShouldNotBeNull().Policy.ShouldBe(_policies.For(new LockedAttribute()));
        Find<NamedLockRequestWithPolicy>().ShouldNotBeNull().Policy.Wait.ShouldBe(TimeSpan.FromSeconds(5));
    }

    [Theory]
    [InlineData(typeof(UnknownProperty), "{Idd} refers to 'Idd'; UnknownProperty has the properties Id, User")]
    [InlineData(typeof(WrongCase), "{id} refers to 'id'; WrongCase has the properties Id")]
    [InlineData(typeof(UnknownNested), "{User.Mail} refers to 'Mail'; Uri has the properties")]
    [InlineData(typeof(EmptySegment), "{User..Host} refers to ''")]
    [InlineData(typeof(WriteOnly), "WriteOnly has no properties")]
    [InlineData(typeof(WithConstraint), "{id:int} has a route constraint or a format, which placeholders don't support. Write {Id}")]
    [InlineData(typeof(WithSource), "{body:Id} has the source 'body'; a placeholder that reads a property of the request must not have a source. Write {Id}")]
    [InlineData(typeof(WholeObject), "which is not a single value; specify one of its properties, as in {Id.…}. OrderId has the properties Value")]
    [InlineData(typeof(AnyObject), "{Id} is a Object, which is not a single value")]
    [InlineData(typeof(BadModifier), "unknown modifier 'lowercase' in {Id|lowercase} at index 2; the modifiers are lower, upper, trim, hash")]
    [InlineData(typeof(UnknownPolicy), "There is no lock policy 'hasty'. Use one of the registered policies ('patient')")]
    [InlineData(typeof(BadTtl), "TtlMilliseconds of [Locked] must be between 100 (100 ms) and 86,400,000 (24 h); it is 1")]
    [InlineData(typeof(TooFewPermits), "Permits of [Locked] must be 1 to 1,000,000, or 0 for no semaphore; it is -1")]
    [InlineData(typeof(BothKinds), "Mode (Read) and Permits (5) cannot be combined, because a semaphore has no read or write mode")]
    [InlineData(typeof(NoTemplate), "[Locked] has no template; add one, as in [Locked(\"order:{Id}\")]")]
    [InlineData(typeof(WithMethods), "Methods applies only to HTTP endpoints; remove it from [Locked]")]
    [InlineData(typeof(TemplateAndLockName), "its lock name is specified both in [Locked] and by its LockName property")]
    public void Invalid_lock_settings_throw_with_the_request_type_and_the_reason(Type request, string message)
    {
        var exception = Should.Throw<InvalidOperationException>(() => LockedMessage.Find(request, _policies));

        exception.Message.ShouldStartWith($"The lock of request {request.FullName}: ");
        exception.Message.ShouldContain(message);
    }

    private LockedMessage? Find<TRequest>() => LockedMessage.Find(typeof(TRequest), _policies);

    private sealed record Plain(int Id) : IRequest;

    [Locked("patient:{Id}", Policy = "patient", TtlMilliseconds = 1000, ShareHeld = true)]
    private record WaitingRequest(int Id) : IRequest;

    private sealed record DerivedRequest(int Id) : WaitingRequest(Id);

    [Locked("derived:{Id}", Replaces = true)]
    private sealed record DerivedRequestWithAttribute(int Id) : WaitingRequest(Id);

    private sealed record NamedLockRequest(LockName LockName) : IRequest, ILockedRequest;

    [Locked(Policy = "patient")]
    private sealed record NamedLockRequestWithPolicy(LockName LockName) : IRequest, ILockedRequest;

    [Locked("a:{Idd}")]
    private sealed record UnknownProperty(int Id, Uri User) : IRequest;

    [Locked("a:{id}")]
    private sealed record WrongCase(int Id) : IRequest;

    [Locked("a:{User.Mail}")]
    private sealed record UnknownNested(Uri User) : IRequest;

    [Locked("a:{User..Host}")]
    private sealed record EmptySegment(Uri User) : IRequest;

    [Locked("a:{Id}")]
    private sealed class WriteOnly : IRequest
    {
        private int _id;

        public int Id
        {
            set => _id = value;
        }

        public override string ToString() => $"{_id}";
    }

    [Locked("a:{body:Id}")]
    private sealed record WithSource(int Id) : IRequest;

    [Locked("a:{id:int}")]
    private sealed record WithConstraint(int Id) : IRequest;

    private readonly record struct OrderId(int Value);

    [Locked("a:{Id}")]
    private sealed record WholeObject(OrderId? Id) : IRequest;

    [Locked("a:{Id}")]
    private sealed record AnyObject(object Id) : IRequest;

    [Locked("a:{Id}", Methods = ["POST"])]
    private sealed record WithMethods(int Id) : IRequest;

    [Locked("a:{Id|lowercase}")]
    private sealed record BadModifier(int Id) : IRequest;

    [Locked("a:{Id}", Policy = "hasty")]
    private sealed record UnknownPolicy(int Id) : IRequest;

    [Locked("a:{Id}", TtlMilliseconds = 1)]
    private sealed record BadTtl(int Id) : IRequest;

    [Locked("a:{Id}", Permits = -1)]
    private sealed record TooFewPermits(int Id) : IRequest;

    [Locked("a:{Id}", Mode = LockMode.Read, Permits = 5)]
    private sealed record BothKinds(int Id) : IRequest;

    [Locked]
    private sealed record NoTemplate(int Id) : IRequest;

    [Locked("a:{Id}")]
    private sealed record TemplateAndLockName(int Id, LockName LockName) : IRequest, ILockedRequest;

    [Locked("order")]
    private abstract record OrderRequest;

    [Locked("invoice")]
    private sealed record HidingRequest : OrderRequest;

    [Locked("invoice", "order")]
    private sealed record ExtendingRequest : OrderRequest;

    [Locked("invoice", Replaces = true)]
    private abstract record ReplacingRequest : OrderRequest;

    private sealed record DerivedFromReplacing : ReplacingRequest;
}
