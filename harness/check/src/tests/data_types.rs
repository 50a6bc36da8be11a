//! What the declaration of every data type must satisfy, and the compiler cannot check.

use crate::function::Role;
use crate::{DataType, Model};

#[test]
fn every_model_is_listed_in_order_and_under_its_name() {
    // The error of serde is the one list that has every variant of the enum.
    let error = serde_json::from_value::<Model>("?".into()).unwrap_err().to_string();
    let variants: Vec<&str> = error.split('`').skip(3).step_by(2).collect();
    assert_eq!(variants, Model::ALL.map(Model::name));
}

#[test]
fn the_final_read_is_a_function_that_does_not_write() {
    for model in Model::ALL {
        let data_type = DataType::of(model);
        let reads = model.functions().iter().copied().filter(|f| !model.is_write(f));
        match data_type.final_function() {
            Some(last) => assert!(reads.clone().any(|f| f == last), "{model:?}"),
            None => assert_eq!(reads.count(), 0, "{model:?} can be read, and so must be"),
        }
        let has_final = data_type.final_function() == Some("final");
        let declared = data_type.functions.with_role(Role::Final);
        assert_eq!(declared, has_final.then_some("final"), "{model:?}");
    }
}
