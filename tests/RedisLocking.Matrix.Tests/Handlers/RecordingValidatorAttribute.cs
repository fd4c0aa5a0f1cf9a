using System.ComponentModel.DataAnnotations;

namespace RedisLocking.Matrix.Tests.Handlers;

/// <summary>An asynchronous validator that accepts every value, and records the locks under which it runs.</summary>
[AttributeUsage(AttributeTargets.Parameter)]
public sealed class RecordingValidatorAttribute : AsyncValidationAttribute
{
    protected override ValidationResult? IsValid(object? value, ValidationContext validationContext) => throw new NotSupportedException();

    protected override async Task<ValidationResult?> IsValidAsync(object? value, ValidationContext validationContext, CancellationToken cancellationToken)
    {
        await Task.Yield();
        Probe.RecordValidation(validationContext);
        return ValidationResult.Success;
    }
}
