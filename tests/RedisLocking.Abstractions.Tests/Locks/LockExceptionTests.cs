namespace RedisLocking.Abstractions.Tests.Locks;

[Tier.Unit]
public sealed class LockExceptionTests
{
    private static readonly LockName Name = "order:42";

    [Fact]
    public void Conflict_message_without_a_wait_contains_only_the_lock_name()
    {
        var conflict = new LockConflictException(Name, TimeSpan.Zero);

        conflict.ShouldBeAssignableTo<LockException>()!.Name.ShouldBe(Name);
        conflict.Message.ShouldBe("Lock 'order:42' is held by another caller.");
        conflict.RetryAfter.ShouldBeNull();
    }

    [Fact]
    public void Conflict_message_after_a_wait_includes_the_duration()
    {
        var conflict = new LockConflictException(Name, TimeSpan.FromMilliseconds(1500), TimeSpan.FromSeconds(1));

        conflict.Message.ShouldBe("Lock 'order:42' is held by another caller; waited 1.5 s for it.");
        conflict.RetryAfter.ShouldBe(TimeSpan.FromSeconds(1));
    }

    [Fact]
    public void Conflict_message_escapes_control_characters_in_the_lock_name() =>
        new LockConflictException("a\nb", TimeSpan.Zero).Message.ShouldBe("Lock 'a\\u000Ab' is held by another caller.");

    [Fact]
    public void LockUnavailableException_preserves_its_message_and_inner_exception()
    {
        var cause = new TimeoutException();

        var unavailable = new LockUnavailableException(Name, "Redis did not reply.", cause);

        unavailable.ShouldBeAssignableTo<LockException>()!.Name.ShouldBe(Name);
        unavailable.Message.ShouldBe("Redis did not reply.");
        unavailable.InnerException.ShouldBeSameAs(cause);
    }

    [Fact]
    public void LockLostException_preserves_its_message_and_inner_exception()
    {
        var cause = new OperationCanceledException();

        var lost = new LockLostException(Name, "Too late.", cause);

        lost.ShouldBeAssignableTo<LockException>()!.Name.ShouldBe(Name);
        lost.Message.ShouldBe("Too late.");
        lost.InnerException.ShouldBeSameAs(cause);
    }

    [Fact]
    public void Lock_exceptions_require_a_lock_name()
    {
        Should.Throw<ArgumentNullException>(() => new LockConflictException(null!, TimeSpan.Zero)).ParamName.ShouldBe("name");
        Should.Throw<ArgumentNullException>(() => new LockUnavailableException(null!, "")).ParamName.ShouldBe("name");
        Should.Throw<ArgumentNullException>(() => new LockLostException(null!, "")).ParamName.ShouldBe("name");
    }
}
